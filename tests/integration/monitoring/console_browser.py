#!/usr/bin/python3
"""The console in Chromium: console_browser.py --server build/dev/bin/blitzdb-server [--screenshots docs/plots]"""

import argparse
import http.server
import json
import math
import os
import random
import shutil
import socket
import sys
import threading
import time

from console_http import Port
from group_process import Group
from monitoring import SKIPPED, need
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end
from wire import Client, expect

try:
    from selenium import webdriver
    from selenium.webdriver.chrome.service import Service
    from selenium.webdriver.common.by import By
    from selenium.webdriver.common.keys import Keys
    from selenium.webdriver.support.expected_conditions import alert_is_present
    from selenium.webdriver.support.wait import WebDriverWait
except ImportError:
    print("python3-selenium is not on this machine")
    sys.exit(SKIPPED)

MARKUP = "<script>document.title='run'</script><img src=x onerror=alert(1)>"
BY_CITY = "GROUPBY 1 @city REDUCE COUNT 0 AS sales REDUCE MAX 1 @amount AS most SORTBY 2 @most DESC"
DENIED = "You do not have permission to see this."


def start_browser():
    options = webdriver.ChromeOptions()
    options.binary_location = shutil.which("chromium")
    for flag in ("headless", "disable-gpu", "disable-quic", "no-first-run", "disable-background-networking",
                 "disable-component-update", "disable-sync", "no-proxy-server",
                 "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"):
        options.add_argument("--" + flag)
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    return webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)


class Page:
    """The page as a user sees and operates it. Places are CSS selectors."""

    def __init__(self, browser, url):
        self.browser, self.url, self.run = browser, url, browser.execute_script

    def until(self, fact, what):
        WebDriverWait(self.browser, TIMEOUT_S, poll_frequency=0.1).until(lambda _: fact(), what)

    def texts(self, place):
        return self.run("return [...document.querySelectorAll(arguments[0])]"
                        ".filter(e => e.checkVisibility()).map(e => e.innerText)", place)

    def sees(self, place, text):
        self.until(lambda: any(text in one for one in self.texts(place)), "%s shows %r" % (place, text))

    def press(self, place, keys=Keys.ENTER):
        self.browser.find_element(By.CSS_SELECTOR, place).send_keys(keys)

    def click(self, place):
        self.run("document.querySelector(arguments[0]).click()", place)

    def submit(self, **fields):
        self.run("let field; for (const [id, text] of Object.entries(arguments[0]))"
                 "(field = document.getElementById(id)).value = text; field.form.requestSubmit()", fields)

    def go(self, panel):
        self.click("nav [href='#%s']" % panel)
        self.sees("#%s-panel" % panel, "")

    def open_key(self, key, pattern=None):
        self.submit(pattern=pattern or key)
        self.sees("#found .link", key)
        self.click("#found tr:nth-child(%d) .link" % (self.texts("#found .link").index(key) + 2))

    def open_index(self, name):
        self.sees("#listed .link", name)
        self.run("[...document.querySelectorAll('#listed .link')].find(e => e.innerText === arguments[0]).click()", name)

    def screen(self, width, height, theme):
        tell = self.browser.execute_cdp_cmd
        tell("Emulation.setDeviceMetricsOverride", dict(width=width, height=height, deviceScaleFactor=1, mobile=False))
        tell("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": theme}]})

    def curve(self):
        """Returns the heights of the points of the first curve."""
        path = self.run("return document.querySelector('.plot path')?.getAttribute('d')") or ""
        return [step.split()[1].removesuffix("h0") for step in path.split("L") if step]


def fill(client):
    for i in range(60):
        client.ask("RPUSH", "shop:jobs", "job-%d" % i)
        client.ask("ZADD", "shop:bestsellers", i + 0.5, "item-%d" % i)
        client.ask("XADD", "shop:orders", "%d-0" % (1700000000000 + i), "item", "item-%d" % i, "amount", i % 4 + 1)
        client.ask("SET", "many:%02d" % i, i)
    client.ask("HSET", "shop:customer:7", "name", "Zoë Martin", "city", "Lyon", "orders", 12, "note", MARKUP)
    client.ask("JSON.SET", "cart:7", "$", '{"items":[%s]}' % ",".join('{"sku":"item-%d"}' % i for i in range(150)))
    client.ask("SADD", "shop:tags", "new", "sale")
    client.ask("SET", "shop:session:41", "x" + "é" * 2048 + "the end", "EX", 3 * 86400)
    client.ask("SET", "shop:logo", b"\x89PNG\0\xff")
    client.ask("SET", b"raw:\xff", "found")
    client.ask("SET", MARKUP, MARKUP)
    client.ask("HSET", "large", *range(1200))  # HSCAN returns a hash of up to 512 fields in one call
    for i in range(60):
        client.ask("HSET", "sale:%02d" % i, "city", ("Lyon", "Oslo", "Zürich")[i % 3], "amount", i)
    client.ask(*"FT.CREATE sales PREFIX 1 sale: SCHEMA city TAG amount NUMERIC".split())
    client.ask(*"FT.CREATE customers PREFIX 1 shop:customer: SCHEMA name TEXT orders NUMERIC".split())


def case_login(page, _):
    page.browser.get(page.url)
    page.submit(password="wrong")
    page.sees("#login-note", "WRONGPASS")
    page.press("#password", "secret" + Keys.ENTER)
    page.sees("#who", "default")


def case_header(page, client):
    page.sees("#server-name", "%s:%s" % (socket.gethostname(), client.info("server")["tcp_port"]))
    page.sees("#role", "standalone")


def case_curves(page, client):
    def moves():
        client.ask("GET", "many:01")
        numbers = page.texts(".legend dd")
        return len(set(page.curve())) > 1 and "100 %" in numbers and "–" not in numbers

    page.until(moves, "the curves move, and each has a value")


def case_types(page, _):
    page.go("keys")
    for key, row, first, second in (
        ("shop:session:41", "string\t3 d", "xéé", "the end"),
        ("shop:logo", "string", "89 50 4e 47 00 ff", None),
        ("shop:customer:7", "hash", "Zoë", None),
        ("shop:tags", "set", "sale", None),
        ("shop:bestsellers", "zset", "49.5", "50.5"),
        ("shop:jobs", "list", "job-49", "job-50"),
        ("shop:orders", "stream", "item-10", "item-9"),
        ("cart:7", "ReJSON-RL", '"sku": "item-0"', "item-149"),
    ):
        page.open_key(key)
        page.sees("#found", row)
        page.sees("#value", first)
        if second:
            expect(second not in page.texts("#value")[0], "%s is on the second page" % second)
            page.click("#value .next")
            page.sees("#value", second)
    page.open_key("raw:\\xff", "raw:*")
    page.sees("#value", "found")


def case_pages(page, _):
    page.open_key("large")
    page.sees("#value", "Page 1")
    page.click("#value .next")
    page.sees("#value", "Page 2")
    page.submit(pattern="many:*")
    page.sees("#found", "many:49")
    page.press("#found .next")
    page.sees("#found", "many:50")
    page.click("#found .previous")
    page.sees("#found", "many:00")
    page.submit(database="1")
    page.sees("#found", "No key matches")
    page.submit(database="0")


def case_large_elements(page, client):
    """The average size of the elements predicts the size of a page in the first list, but not in the second."""
    for key, small in (("even", 0), ("skewed", 2000)):
        client.ask("RPUSH", key, *("%s-%d-" % (key, i) + "x" * 200000 for i in range(60)), *range(small))
        page.open_key(key)
        page.sees("#value", key + "-0-")
        shown = len(page.texts("#value td:first-child"))
        page.click("#value .next")
        page.sees("#value tr:nth-child(2)", "%s-%d-" % (key, shown))
        client.ask("DEL", key)


def case_indentation(page, client):
    client.ask("JSON.SET", "deep", "$", "[" * 40 + "7," * 150000 + "7" + "]" * 40)
    page.open_key("deep")
    page.sees("#value pre", " " * 80 + "7,")
    document = {'a\\":,[{': [[], {}, -1.5, None, "é" * 3000], "b": {"c": "\\"}}
    client.ask("JSON.SET", "mixed", "$", json.dumps(document))
    page.open_key("mixed")
    page.sees("#value h2", "mixed")
    text = ""
    for number in (1, 2, 3):
        page.sees("#value", "Page %d" % number)
        text += page.texts("#value pre")[0]
        page.click("#value .next")
    expect(text == json.dumps(document, indent=2, ensure_ascii=False), "the pages add up to the document")
    client.ask("DEL", "deep", "mixed")


def case_indexes(page, _):
    page.go("indexes")
    for text in ("sale:*", "city TAG, amount NUMERIC", "100 %"):
        page.sees("#listed td", text)
    page.open_index("sales")
    page.sees("#answer", "50 of 60")
    page.submit(query="@amount:[2 +inf]", steps="SORTBY 2 @amount DESC")
    page.sees("#answer", "50 of 58")
    page.click("#answer .next")
    page.sees("#answer tr:nth-child(2)", "sale:09")
    page.submit(query="@city:{Zürich|Lyon}", steps=BY_CITY)
    page.until(lambda: page.texts("#answer td") == ["Zürich", "20", "59", "Lyon", "20", "57"], "the groups are shown")
    for steps, text in (("LIMIT 0 3", "3 of 40"), ("APPLY nosuch(1) AS one", "nosuch"), ('"', "A quote"), ("WITHCURSOR", "Cursors")):
        page.submit(steps=steps)
        page.sees("#answer", text)
    page.submit(indexed="1")
    page.sees("#listed", "No index")
    page.submit(indexed="0")
    page.open_index("customers")
    page.sees("#answer td", MARKUP)
    page.go("keys")


def case_markup_stays_text(page, client):
    page.open_key(MARKUP, "<*")
    page.sees("#value pre", MARKUP)
    client.ask("CONFIG", "SET", "slowlog-log-slower-than", 0)
    client.ask("CLIENT", "SETNAME", "<script>")
    client.ask("CONFIG", "SET", "slowlog-log-slower-than", -1)
    for panel in ("slow", "clients"):
        page.go(panel)
        page.sees("#%s-panel td" % panel, "<script>")
    expect(page.run("return document.title === 'BlitzDB' && !document.querySelector('main :is(script, img)')"), "only text")


def case_command_line(page, client):
    page.go("line")
    client.ask("SET", "long", "y" * 100000)
    for command, answer in (
        ('ECHO "%s"' % MARKUP, MARKUP),
        (r'''MSET a "\x00 \"é" 'b c' 9007199254740992''', "OK"),
        ("MGET a nothing", '1) \\x00 "é\n2) (nil)'),
        ("STRLEN " + "x" * 40000, "(integer) 0"),
        ("LRANGE a 0 1", "(error) WRONGTYPE"),
        ('GET "a', "A quote is not closed"),
        ("GET long", "y… (100 kB)"),
        ("INCR 'b c'", "9007199254740993"),
        ("HELLO 3 AUTH default secret", "proto"),
        ('CONFIG SET "masterauth" secret unknown 1', "ERR"),
    ):
        page.submit(command=command)
        page.sees("#output pre:not(.typed)", answer)
    expect("secret" not in page.texts("#output")[0], "no password is shown")
    page.press("#command", Keys.UP + Keys.ENTER)
    page.sees("#output", "9007199254740994")
    page.submit(command="SUBSCRIBE news")
    page.until(lambda: client.ask("PUBLISH", "news", "extra") == 1, "it subscribes")
    page.sees("#output", "3) extra")
    page.press("#command", Keys.ESCAPE)
    page.until(lambda: client.ask("PUBLISH", "news", "late") == 0, "Escape ends that")
    page.submit(command="PING")
    page.sees("#output", "PONG")


def case_flush_is_confirmed(page, client):
    def question_about(command):
        page.run("document.getElementById('command').value = arguments[0]", command)
        page.press("#command")
        question = WebDriverWait(page.browser, TIMEOUT_S).until(alert_is_present())
        expect(socket.gethostname() in question.text, "the question names the server")
        return question

    page.submit(command="SELECT 9")
    page.submit(command="SET doomed 1")
    page.until(lambda: "db9" in client.info("keyspace"), "database 9 has a key")
    for command in ("flushall", "'FLUSHALL' ASYNC", "FlushDB"):
        question_about(command).dismiss()
    page.submit(command="ECHO dismissed")
    page.sees("#output pre:not(.typed)", "dismissed")
    expect({"db0", "db9"} <= set(client.info("keyspace")), "nothing is deleted without consent")
    question_about("FLUSHDB").accept()
    page.until(lambda: "db9" not in client.info("keyspace"), "the database is flushed")
    page.submit(command="SELECT 0")


def case_limits(page, client):
    client.ask("SETRANGE", "long", 8100000, "y")
    page.submit(command="GET long")
    page.sees("#output", "too large for the console")
    client.ask("DEL", "long")
    client.ask("CLIENT", "KILL", "TYPE", "normal")
    page.until(lambda: b"name=console" in client.ask("CLIENT", "LIST"), "the curves connect again")


def case_phone(page, _):
    page.screen(360, 700, "dark")
    for panel in ("keys", "indexes", "slow", "clients", "line", "overview"):
        page.go(panel)
        expect(page.run("return document.documentElement.scrollWidth <= innerWidth"), panel + " fits")


def case_few_rights(page, client):
    client.ask("ACL", "SETUSER", "reader", "on", ">word", "~shop:*", "+@read")
    page.press("#logout")
    page.until(lambda: b"name=console" not in client.ask("CLIENT", "LIST"), "logging out ends the sessions")
    page.sees("#login", "Log in")
    page.submit(user="reader", password="word")
    page.sees("#who", "reader")
    page.sees("#server-name", page.url.split("/")[2])  # This user may not call INFO.
    for panel in ("overview", "slow", "clients"):
        page.go(panel)
        page.sees("#%s-panel" % panel, DENIED)
    page.go("indexes")
    page.sees("#listed .link", "customers")
    expect(page.texts("#listed .link") == ["customers"], "only an index whose keys may be read can be asked")
    page.go("keys")
    for key, text in (("shop:tags", "sale"), ("many:01", DENIED)):
        page.open_key(key)
        page.sees("#value", text)


def case_no_complaints(page, _):
    """A request that races with the close of its session gets status 410, which is not an error."""
    complaints = [entry for entry in page.browser.get_log("browser") if "status of 410" not in entry["message"]]
    expect(not complaints, str(complaints))


def case_other_origin(page, client):
    class OtherSite(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: text/html\r\n\r\n<iframe src=%s></iframe>" % page.url.encode())

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), OtherSite) as site:
        threading.Thread(target=site.serve_forever, daemon=True).start()
        page.browser.get("http://127.0.0.1:%d/" % site.server_port)
        site.shutdown()
    before = client.info("stats")["total_connections_received"]
    outcome = page.run("return fetch(arguments[0], {method: 'POST'}).catch(() => 'refused')", page.url + "session/open")
    expect(outcome == "refused" and client.info("stats")["total_connections_received"] == before, "no session for it")
    page.browser.switch_to.frame(0)
    expect(not page.texts("#login"), "the console is not shown in a frame")


def take_screenshots(page, client, folder):
    case_login(page, client)
    page.screen(1160, 620, "dark")
    while len(page.curve()) < 30:
        for _ in range(int(150 + 120 * math.sin(time.monotonic() / 2))):
            key = "cache:%d" % random.randrange(100000)
            if client.ask("GET", key) is None:
                client.ask("SET", key, "x" * 200)
    page.browser.save_screenshot(os.path.join(folder, "console-overview.png"))
    page.screen(1160, 450, "light")
    page.go("keys")
    page.open_key("shop:customer:7", "shop:*")
    page.sees("#value", "Lyon")
    page.browser.save_screenshot(os.path.join(folder, "console-keys.png"))
    page.screen(1160, 600, "light")
    page.go("indexes")
    page.open_index("sales")
    page.submit(query="@amount:[10 +inf]", steps=BY_CITY)
    page.sees("#answer", "3 of 3")
    page.browser.save_screenshot(os.path.join(folder, "console-indexes.png"))


CASES = (case_login, case_header, case_curves, case_types, case_pages, case_large_elements, case_indentation,
         case_indexes, case_markup_stays_text, case_command_line, case_flush_is_confirmed, case_limits, case_phone,
         case_few_rights, case_no_complaints, case_other_origin)


def check_group(browser, program):
    """Checks the console of a follower."""
    port = Port()
    with Group(program, size=1, election_ms=1000) as group:
        group.leader().ask("FT.CREATE", "pets", "SCHEMA", "kind", "TAG")
        group.leader().ask("HSET", "pet", "kind", "tortoise")
        group.newcomer("--group-join", group.leader().address, *port.options)
        group.settle()
        group.digest()
        page = Page(browser, "http://%s/" % port.host)
        browser.get(page.url)
        page.submit(password="")
        page.sees("#overview-panel tr", "%s\tleader" % group.leader())
        page.sees("#overview-panel dt", "Term")
        page.sees("#role", "follower")
        page.go("keys")
        page.open_key("pet")
        page.sees("#value", "tortoise")
        page.go("indexes")
        page.open_index("pets")
        page.sees("#answer td", "tortoise")
        group.leader().ask("CLUSTER", "HANDOVER")
        page.sees("#role", "leader")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True)
    parser.add_argument("--screenshots", metavar="FOLDER")
    parser.add_argument("--group", type=int, help="1: the server can be a member of one")
    options = parser.parse_args()
    need("chromium")
    need("chromedriver")
    port = Port()
    server = ServerProcess(options.server, *port.options, "--requirepass", "secret", "--dir", "DATA")
    with stopped_at_end(server), start_browser() as browser:
        page, client = Page(browser, "http://%s/" % port.host), Client(server)
        client.ask("AUTH", "secret")
        fill(client)
        for case in CASES:
            print(case.__name__, flush=True)
            case(page, client)
        if options.screenshots:
            take_screenshots(page, client, options.screenshots)
        if options.group:
            check_group(browser, options.server)


if __name__ == "__main__":
    main()
