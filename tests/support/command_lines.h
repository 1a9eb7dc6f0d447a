/**
 * @file
 * @brief A line for each way through a command that allocates memory: what command_sweep and others run.
 *
 * Commands are separated by bars; the last one of a line is the one whose allocations fail. @ is a long word.
 * A line that begins with ~ has a reply that depends on more than the command, one that begins with * is a
 * transaction of which a part may be refused.
 */
#ifndef BLITZDB_TESTS_COMMAND_LINES_H
#define BLITZDB_TESTS_COMMAND_LINES_H

#define WITH_GROUP(command) ("XADD new 1 0 v|XGROUP CREATE new g 0|" command)
#define WITH_JSON(command) ("JSON.SET new $ {\"a\":[1,2],\"b\":true,\"n\":1,\"s\":\"x\"}|" command)
#define WITH_INDEX(command)                                                                                  \
    ("FT.CREATE i SCHEMA f TAG f AS n NUMERIC f AS t TEXT g GEO|FT.SEARCH i *|" command)

/* One entry a line would hide what is missing. */
/* clang-format off */
static const char *const command_lines[] = {
    "APPEND a x", "APPEND a @", "APPEND new @", "DECR n", "DECRBY n 2", "GET a", "GET large", "GETDEL a",
    "GETEX a", "GETEX a EX 100", "GETRANGE large 5 90000", "GETSET a @", "INCR n", "INCRBY n 2",
    "INCRBYFLOAT n 0.5", "LCS a b", "LCS large a IDX WITHMATCHLEN", "MGET a b none large", "MSET a 1 new @",
    "MSETNX new 1 new2 @", "PSETEX a 100000 x", "SET a x", "SET new @", "SET a @ EX 100 GET", "SET a x NX",
    "SETEX a 100 x", "SETNX new x", "SETRANGE a 2 xyz", "SETRANGE large 5 xyz", "STRLEN a", "SUBSTR a 0 1",
    "SET a @ IFNE x GET", "SET a x IFDNE 0123456789abcdef", "DELEX a", "DELEX a IFNE x", "DIGEST large",
    "MSETEX 2 a 1 new @ EX 100", "MSETEX 1 a 1 XX KEEPTTL", "BITOP ONE new a b", "BITOP DIFF a large b",
    "BITCOUNT large", "BITFIELD a GET u8 0", "BITFIELD a SET u8 0 1 INCRBY i5 9 1",
    "BITFIELD new SET u8 #3 1", "BITFIELD_RO a GET u8 0", "BITOP AND new a b", "BITOP NOT new large",
    "BITOP XOR a a large none", "BITPOS large 1", "GETBIT a 3", "SETBIT a 7 1", "SETBIT new 100000 1",
    "COPY a new", "COPY a b REPLACE", "COPY a new DB 1", "DEL a b none", "DUMP a", "DUMP large",
    "EXISTS a b", "EXPIRE a 100", "EXPIREAT a 4000000000", "EXPIRETIME e", "~KEYS *", "KEYS a*", "MOVE a 1",
    "PERSIST e", "PEXPIRE a 100000", "PEXPIREAT a 4000000000000", "PEXPIRETIME e", "~PTTL e", "~RANDOMKEY",
    "RENAME a new", "RENAME a b", "RENAMENX a new",
    "RESTORE new 0 \"\\x00\\x04\\x74\\x65\\x78\\x74\\x0a\\x00\\x7c\\xf3\\x26\\x6d\\xca\\xb5\\xa5\\x31\"",
    "~SCAN 0", "~SCAN 0 MATCH * COUNT 100 TYPE string", "SORT a", "SORT none STORE a", "SORT_RO none",
    "TOUCH a b", "~TTL e", "TYPE a", "UNLINK a b", "WAIT 1 10", "WAITAOF 1 0 10", "PSUBSCRIBE a* b*",
    "~PUBLISH heard @", "~PUBLISH heard text", "PUBSUB CHANNELS", "PUBSUB CHANNELS h*", "PUBSUB NUMPAT",
    "PUBSUB NUMSUB heard a", "PUBSUB SHARDCHANNELS", "PUBSUB SHARDNUMSUB a", "PUBSUB HELP", "PUNSUBSCRIBE",
    "SPUBLISH heard text", "SSUBSCRIBE a b", "SUBSCRIBE a b c", "SUNSUBSCRIBE", "UNSUBSCRIBE",
    "SUBSCRIBE a b|UNSUBSCRIBE a",
    "UNSUBSCRIBE a b", "~HELLO 3|SUBSCRIBE a|PSUBSCRIBE a*|PUBLISH a @", "MULTI",
    "MULTI|DISCARD", "*MULTI|SET a 1|INCR a|GET b|EXEC", "MULTI|SET a @|GET a",
    "*WATCH a|MULTI|MSET a 1 new @|EXEC", "*MULTI|FLUSHALL|SET a 1|EXEC", "*MULTI|GET large|KEYS la*|EXEC",
    "~MULTI|SUBSCRIBE a b|PUBLISH a x|EXEC", "*MULTI|SELECT 1|SET a 1|EXEC", "WATCH a b none",
    "WATCH a|UNWATCH", "ACL CAT", "ACL CAT string", "ACL DRYRUN default GET a", "~ACL GENPASS",
    "ACL GETUSER default", "ACL HELP", "ACL LIST", "ACL LOG", "ACL LOG RESET", "ACL USERS", "ACL WHOAMI",
    "ACL SETUSER x", "ACL DELUSER x", "ACL LOAD", "ACL SAVE", "AUTH x", "AUTH default x", "ECHO @",
    "ECHO x", "HELLO", "HELLO 3", "HELLO 3 SETNAME name", "PING", "PING @", "QUIT", "RESET",
    "CLIENT SETNAME name|RESET", "SELECT 1", "CLIENT CACHING YES",
    "CLIENT TRACKING ON OPTIN|CLIENT CACHING YES", "CLIENT DURABILITY", "CLIENT DURABILITY NO",
    "CLIENT GETNAME", "CLIENT SETNAME name|CLIENT GETNAME", "CLIENT GETREDIR", "CLIENT HELP", "CLIENT ID",
    "~CLIENT INFO", "CLIENT KILL ID 2", "CLIENT KILL TYPE pubsub", "~CLIENT LIST", "~CLIENT LIST ID 1 2 3",
    "CLIENT NO-EVICT ON", "CLIENT NO-TOUCH ON", "CLIENT PAUSE 1 WRITE", "CLIENT PAUSE 1000|SET a @",
    "CLIENT REPLY ON", "CLIENT REPLY OFF", "CLIENT REPLY SKIP", "CLIENT SETINFO lib-name name",
    "CLIENT SETNAME name", "CLIENT SETNAME before|CLIENT SETNAME name", "HELLO 3|CLIENT TRACKING ON",
    "HELLO 3|CLIENT TRACKING ON BCAST PREFIX a PREFIX b", "CLIENT TRACKING ON REDIRECT 1",
    "CLIENT TRACKING ON REDIRECT 3", "HELLO 3|CLIENT TRACKING ON|GET a",
    "HELLO 3|CLIENT TRACKING ON|MGET a b none", "HELLO 3|CLIENT TRACKING ON|GET a|SET a @",
    "CLIENT TRACKING ON REDIRECT 2|CLIENT TRACKING OFF", "CLIENT TRACKINGINFO",
    "CLIENT TRACKING ON REDIRECT 2|CLIENT TRACKINGINFO", "CLIENT UNBLOCK 2", "CLIENT UNPAUSE", "MONITOR",
    "~BGREWRITEAOF", "BGSAVE", "COMMAND", "COMMAND COUNT", "COMMAND DOCS", "COMMAND DOCS get set",
    "COMMAND GETKEYS MSET a 1 b 2", "COMMAND GETKEYSANDFLAGS MSET a 1 b 2", "COMMAND HELP", "COMMAND INFO",
    "COMMAND INFO get set", "COMMAND LIST", "COMMAND LIST FILTERBY PATTERN c*", "CONFIG GET *",
    "CONFIG GET maxmemory save", "CONFIG HELP", "CONFIG RESETSTAT", "CONFIG REWRITE",
    "CONFIG SET maxmemory 10mb", "CONFIG SET timeout 3 notify-keyspace-events g",
    "CONFIG SET latency-tracking-info-percentiles 1", "CONFIG SET requirepass secret", "CONFIG SET save 1",
    "CONFIG SET client-output-buffer-limit pubsub", "DBSIZE", "DEBUG SLEEP 0", "FLUSHALL", "FLUSHALL ASYNC",
    "FLUSHDB", "~INFO", "~INFO everything", "~INFO commandstats", "~LASTSAVE", "LATENCY DOCTOR",
    "LATENCY GRAPH command", "LATENCY HELP", "~LATENCY HISTOGRAM", "~GET a|LATENCY HISTOGRAM get",
    "LATENCY HISTORY command", "LATENCY LATEST", "LATENCY RESET", "LOLWUT", "~LOLWUT 20 5 5",
    "~MEMORY DOCTOR", "MEMORY HELP", "~MEMORY MALLOC-STATS", "MEMORY PURGE", "~MEMORY STATS",
    "~MEMORY USAGE a", "MODULE LIST", "MODULE HELP", "MODULE LOAD x", "MODULE LOADEX x", "MODULE UNLOAD x",
    "OBJECT ENCODING a", "OBJECT FREQ a", "OBJECT HELP", "OBJECT IDLETIME a", "OBJECT REFCOUNT a", "ROLE",
    "REPLICAOF no one", "SLAVEOF no one", "SAVE", "~SLOWLOG GET",
    "~CONFIG SET slowlog-log-slower-than 0|GET a|SLOWLOG GET",
    "CONFIG SET slowlog-log-slower-than 0|SET new @", "SLOWLOG HELP", "~SLOWLOG LEN", "SLOWLOG RESET",
    "SWAPDB 0 1", "~TIME", "EVAL x 0", "EVALSHA x 0", "EVAL_RO x 0", "EVALSHA_RO x 0", "FCALL f 0",
    "FCALL_RO f 0", "SCRIPT DEBUG no", "SCRIPT EXISTS a", "SCRIPT FLUSH", "SCRIPT HELP", "SCRIPT KILL",
    "SCRIPT LOAD x", "FUNCTION DELETE x", "FUNCTION DUMP", "FUNCTION FLUSH", "FUNCTION HELP",
    "FUNCTION KILL", "FUNCTION LIST", "FUNCTION LOAD x", "FUNCTION RESTORE x", "FUNCTION STATS", "FAILOVER",
    "DUMPALL MATCH @", "FT._RESTORE x",
    "IMPORT HELP", "IMPORT ABORT", "IMPORT READ GET a", "IMPORT END 1 1", "IMPORT PARTIAL 0",
    "IMPORT APPLY 1 1 x", "IMPORT BEGIN 1 0",
    "SYNC", "PSYNC ? -1", "READONLY", "READWRITE", "ASKING", "NOSUCH @", "GET", "CLIENT NOSUCH",
    "LATENCY NOSUCH",
    "HSET h f @ new 1", "HSET new f 1", "HSETNX h new 1", "HDEL h f g", "HINCRBY h f 1",
    "HINCRBYFLOAT h f 0.5", "HGETALL h", "HMGET h f none", "~HRANDFIELD h 1 WITHVALUES", "HSCAN h 0",
    "HEXPIREAT h 4000000000 FIELDS 2 f g", "HGETDEL h FIELDS 1 f", "HGETEX h EXAT 4000000000 FIELDS 1 f",
    "HSETEX h FXX FIELDS 1 f @", "SADD s @ 3", "SREM s 1", "SPOP s 2", "SMOVE s new 1", "SMISMEMBER s 1 3",
    "SINTER s s", "SUNIONSTORE new s none", "SDIFFSTORE s s s", "SINTERCARD 2 s s", "ZADD z 3 @ 4 m",
    "ZINCRBY z 1 m", "ZREM z m", "ZPOPMIN z 2", "ZMPOP 2 none z MAX", "BZPOPMIN z 0",
    "ZRANGE z 0 -1 WITHSCORES", "ZRANGESTORE new z 0 0", "ZREMRANGEBYSCORE z 0 1",
    "ZUNIONSTORE z 2 z s WEIGHTS 2 3", "ZINTER 2 z z", "GEOADD z 1 2 place",
    "GEOSEARCH z FROMMEMBER m BYRADIUS 1 km ASC", "GEOSEARCHSTORE new z FROMMEMBER m BYBOX 1 1 km",
    "LPUSH l @ x", "RPOP l 2", "LSET l 0 @", "LINSERT l AFTER 1 x", "LREM l 0 1", "LTRIM l 1 1",
    "LPOS l 1 COUNT 0", "LMOVE l new LEFT RIGHT", "LMPOP 2 none l LEFT", "BLPOP l 0",
    "BLMOVE l l LEFT RIGHT 0", "SORT l DESC STORE l", "SORT s BY h->* GET #", "COPY h new", "RENAME z new",
    "MOVE l 1", "DUMP h", "DUMP z", "PFADD new a b", "PFADD new a|PFMERGE new2 new",
    "DUMP s", "RPUSH l @ x @|DUMP l", "HSETEX h EXAT 4000000000 FIELDS 1 f @|DUMP h",
    /* In LZF: a string, members, a field that expires and its value, a listpack, two nodes of a list. */
    ("RESTORE a 0 \"\\x00\\xc3\\x02\\x01\\x00\\x78\\x0c\\x00\\x5b\\xe0\\x81\\x7e\\xe2\\x65\\x82\\x22"
     "\" REPLACE"),
    ("RESTORE s 0 \"\\x02\\x03\\xc3\\x02\\x01\\x00\\x78\\xc3\\x02\\x01\\x00\\x79\\x01\\x7a\\x0c\\x00\\xb2"
     "\\xa7\\x7c\\xd7\\xaa\\x52\\xe3\\x05\" REPLACE"),
    ("RESTORE h 0 \"\\x18\\x00\\x40\\x94\\x52\\xa3\\x03\\x00\\x00\\x01\\x01\\xc3\\x02\\x01\\x00\\x66\\xc3"
     "\\x02\\x01\\x00\\x76\\x0c\\x00\\x12\\x5b\\x0c\\x85\\x4b\\x62\\x71\\x79\" REPLACE"),
    ("RESTORE z 0 \"\\x11\\xc3\\x0d\\x0c\\x0b\\x0c\\x00\\x00\\x00\\x02\\x00\\x81\\x66\\x02\\x07\\x01\\xff"
     "\\x0c\\x00\\xcc\\xe4\\x4d\\x77\\x50\\x3d\\xcd\\x5b\" REPLACE"),
    ("RESTORE l 0 \"\\x12\\x02\\x01\\xc3\\x02\\x01\\x00\\x78\\x02\\xc3\\x0d\\x0c\\x0b\\x0c\\x00\\x00\\x00"
     "\\x02\\x00\\x81\\x66\\x02\\x07\\x01\\xff\\x0c\\x00\\xb8\\x56\\x81\\x5f\\x09\\x24\\x5d\\x38\" REPLACE"),
    "XADD new 1 f @", "XADD new 1 f v|XADD new MAXLEN 1 2 f v", "XGROUP CREATE new g 0 MKSTREAM",
    WITH_GROUP("XREADGROUP GROUP g c STREAMS new >"), WITH_GROUP("XREAD STREAMS new none 0 0"),
    WITH_GROUP("XCLAIM new g c 0 1 FORCE"), WITH_GROUP("XINFO STREAM new FULL"), WITH_GROUP("XPENDING new g"),
    WITH_GROUP("XSETID new 5"), WITH_GROUP("XADD new 2 f @|DUMP new"),
    WITH_GROUP("XDEL new 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1"
               " 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2"),
    /* A stream with an entry that is pending. */
    ("RESTORE new 0 \""
     "\\x0f\\x01\\x10\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x01\\x1b"
     "\\x1b\\x00\\x00\\x00\\x0a\\x00\\x01\\x01\\x00\\x01\\x01\\x01\\x07\\x01\\x00\\x01\\x02\\x01\\x00\\x01"
     "\\x00\\x01\\x08\\x01\\x04\\x01\\xff\\x01\\x00\\x01\\x01\\x01\\x67\\x00\\x01\\x01\\x00\\x00\\x00\\x00"
     "\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x01\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00"
     "\\x00\\x01\\x01\\x63\\x05\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x01\\x00\\x00\\x00\\x00\\x00\\x00\\x00"
     "\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x01\\x09\\x00\\x72\\xad\\x4c\\x90\\x6a\\xbb\\x7e\\xfb"
     "\""),
    "*MULTI|HSET h f 2|LPOP l|EXEC",
    /* JSON */
    "JSON.SET new $ [1]", WITH_JSON("JSON.SET new $.x [1] NX"), "JSON.MSET new $ [1] new2 $ 2 new $[0] 3",
    WITH_JSON("JSON.GET new INDENT x $..* $.a[?(1<@[0]&&@)]"), WITH_JSON("JSON.MGET new none a $.a"),
    WITH_JSON("JSON.MERGE new $ {\"b\":null}"), WITH_JSON("JSON.DEL new $..[0]"),
    WITH_JSON("JSON.FORGET new"),
    WITH_JSON("JSON.CLEAR new $.*"), WITH_JSON("JSON.TOGGLE new b"), WITH_JSON("JSON.NUMINCRBY new $.* 1"),
    WITH_JSON("JSON.NUMMULTBY new n 2"), WITH_JSON("JSON.NUMPOWBY new n 2"), WITH_JSON("JSON.STRLEN new s"),
    WITH_JSON("JSON.STRAPPEND new s \"y\""), WITH_JSON("JSON.ARRAPPEND new a 3"),
    WITH_JSON("JSON.ARRPOP new a"),
    WITH_JSON("JSON.ARRINSERT new a 0 3"), WITH_JSON("JSON.ARRTRIM new a 1 1"),
    WITH_JSON("JSON.ARRLEN new a"),
    WITH_JSON("JSON.ARRINDEX new a 2"), WITH_JSON("JSON.OBJKEYS new"), WITH_JSON("JSON.OBJLEN new"),
    WITH_JSON("HELLO 3|JSON.TYPE new $.*"), WITH_JSON("JSON.RESP new"), WITH_JSON("JSON.DEBUG MEMORY new"),
    "JSON.DEBUG HELP",
    /* Search */
    "FT.CREATE i PREFIX 1 h STOPWORDS 1 a SCHEMA f AS n NUMERIC", WITH_INDEX("FT.ALTER i SCHEMA ADD x TAG"),
    WITH_INDEX("FT.SEARCH i * SORTBY n"), WITH_INDEX("FT.SEARCH i -@f:{a\\-b} RETURN 1 x FILTER n 0 9"),
    WITH_INDEX("FT.EXPLAIN i x,y* GEOFILTER g 1 2 3 m"), WITH_INDEX("FT.TAGVALS i f"), WITH_INDEX("FT._LIST"),
    "~FT.CREATE i SCHEMA f TAG|FT.INFO i", WITH_INDEX("FT.DROPINDEX i"), WITH_INDEX("FT.DROP i KEEPDOCS"),
    WITH_INDEX("FT.AGGREGATE i * GROUPBY 1 @f REDUCE SUM 1 @n REDUCE COUNT 0 AS c SORTBY 2 @c @f"),
    WITH_INDEX("FT.AGGREGATE i * APPLY split(@f) AS g GROUPBY 1 @g REDUCE TOLIST 1 @n FILTER @g SORTBY 1 @g"),
    WITH_INDEX("FT.AGGREGATE i * LOAD 1 @__key LOAD * SORTBY 1 @n WITHCURSOR"), "FT.CURSOR HELP",
    "~HSET new f 1|FT.CREATE i SCHEMA f TAG|FT.SEARCH i *|FT.AGGREGATE i * WITHCURSOR COUNT 1",
    WITH_INDEX("FT.SEARCH i ~%x%,*y WITHSCORES WITHSORTKEYS SORTBY n HIGHLIGHT"),
    WITH_INDEX("FT.ALIASADD a i"), WITH_INDEX("FT.ALIASUPDATE a i"), "FT.CONFIG GET *",
    WITH_INDEX("FT.ALIASADD a i|FT.ALIASDEL a"), WITH_INDEX("FT.ALIASADD a i|FT.SEARCH a *"),
    "FT.CONFIG HELP TIMEOUT", "FT.CONFIG SET DEFAULT_DIALECT 1",
    WITH_INDEX("FT.CURSOR READ i 1"), WITH_INDEX("FT.CURSOR DEL i 1"),
};
/* clang-format on */

#endif
