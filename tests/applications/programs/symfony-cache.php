<?php // Symfony Cache (Debian: php-symfony-cache php-redis php-cli): cache: invalidation by tag
require "Symfony/Component/Cache/autoload.php";

use Symfony\Component\Cache\Adapter\RedisTagAwareAdapter as Cache;

$cache = new Cache(Cache::createConnection("redis://127.0.0.1:" . getenv("PORT")));
foreach (range(0, 99) as $n) {
    $cache->save($cache->getItem("page$n")->set($n)->tag($n % 2 ? "odd" : "even"));
}
$cache->invalidateTags(["odd"]);
$cache->deleteItem("page0");
$left = array_filter(range(0, 99), fn ($n) => $cache->getItem("page$n")->get() === $n);
array_values($left) === range(2, 98, 2) or throw new Exception("left: " . implode(" ", $left));
