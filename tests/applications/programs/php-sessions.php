<?php // phpredis (Debian: php-redis): PHP sessions with locking: four processes change one session
$port = (int) getenv("PORT");
ini_set("session.save_handler", "redis");
ini_set("session.save_path", "tcp://127.0.0.1:$port");
ini_set("redis.session.locking_enabled", "1");
ini_set("redis.session.lock_retries", "-1");
ini_set("redis.session.lock_wait_time", "2000");
session_id("ada");

if ($argc > 1) {
    for ($i = 0; $i < 20; $i++) {
        session_start();
        $_SESSION["visits"] = ($_SESSION["visits"] ?? 0) + 1;
        session_write_close();
    }
    exit;
}
$visitors = array_map(fn () => proc_open([PHP_BINARY, __FILE__, "visit"], [], $pipes), range(1, 4));
array_map("proc_close", $visitors);
session_start();
$_SESSION["visits"] === 80 or throw new Exception("{$_SESSION["visits"]} visits of 80");
session_destroy();
$redis = new Redis();
$redis->connect("127.0.0.1", $port);
$redis->dbSize() === 0 or throw new Exception("the session or its lock is left");
