#include "admin/console/page_files.h"

#include <string.h>

static const unsigned char index_html[] = {
#embed "page/index.html"
};
static const unsigned char console_css[] = {
#embed "page/console.css"
};
static const unsigned char icon_svg[] = {
#embed "page/icon.svg"
};
static const unsigned char chart_js[] = {
#embed "page/chart.js"
};
static const unsigned char dom_js[] = {
#embed "page/dom.js"
};
static const unsigned char indexes_js[] = {
#embed "page/indexes.js"
};
static const unsigned char keys_js[] = {
#embed "page/keys.js"
};
static const unsigned char line_js[] = {
#embed "page/line.js"
};
static const unsigned char main_js[] = {
#embed "page/main.js"
};
static const unsigned char overview_js[] = {
#embed "page/overview.js"
};
static const unsigned char resp_js[] = {
#embed "page/resp.js"
};
static const unsigned char session_js[] = {
#embed "page/session.js"
};
static const unsigned char tables_js[] = {
#embed "page/tables.js"
};
static const unsigned char text_js[] = {
#embed "page/text.js"
};
static const unsigned char values_js[] = {
#embed "page/values.js"
};

#define PAGE_FILE(name, type, bytes)                                                                         \
    { name, type "; charset=utf-8", bytes, sizeof(bytes) }

static const struct bzs_page_file files[] = {
    PAGE_FILE("index.html", "text/html", index_html),
    PAGE_FILE("console.css", "text/css", console_css),
    PAGE_FILE("icon.svg", "image/svg+xml", icon_svg),
    PAGE_FILE("chart.js", "text/javascript", chart_js),
    PAGE_FILE("dom.js", "text/javascript", dom_js),
    PAGE_FILE("indexes.js", "text/javascript", indexes_js),
    PAGE_FILE("keys.js", "text/javascript", keys_js),
    PAGE_FILE("line.js", "text/javascript", line_js),
    PAGE_FILE("main.js", "text/javascript", main_js),
    PAGE_FILE("overview.js", "text/javascript", overview_js),
    PAGE_FILE("resp.js", "text/javascript", resp_js),
    PAGE_FILE("session.js", "text/javascript", session_js),
    PAGE_FILE("tables.js", "text/javascript", tables_js),
    PAGE_FILE("text.js", "text/javascript", text_js),
    PAGE_FILE("values.js", "text/javascript", values_js),
};

const struct bzs_page_file *bzs_page_file_find(const char *name) {
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
        if (strcmp(files[i].name, name[0] != '\0' ? name : "index.html") == 0)
            return &files[i];
    return NULL;
}
