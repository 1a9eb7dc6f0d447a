<?php // Symfony Lock (Debian: php-symfony-lock php-redis php-cli): lock: shared and exclusive modes
require "Symfony/Component/Lock/autoload.php";

use Symfony\Component\Lock\{LockFactory, Store\RedisStore};

$redis = new Redis();
$redis->connect("127.0.0.1", (int) getenv("PORT"));
$locks = new LockFactory(new RedisStore($redis));
[$one, $other, $writer] = array_map(fn () => $locks->createLock("report"), range(1, 3));
$one->acquireRead() && $other->acquireRead() && !$writer->acquire() or throw new Exception("readers share it");
$one->release();
$other->release();
$writer->acquire() && !$one->acquireRead() or throw new Exception("a writer has it alone");
$writer->refresh();
$writer->release();
$redis->exists("report") === 0 or throw new Exception("the lock is left");
