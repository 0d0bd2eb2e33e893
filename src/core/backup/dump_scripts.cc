#include "core/backup/dump_scripts.h"

#include <algorithm>
#include <array>

namespace hs {
namespace {

// An alert hides an error from its first quotation mark or apostrophe on, so our own messages have none.
// A script with a pipe has no `case`, `!`, `&` or here-document: see core/backup/pipefail.h.
//  setting NAME...  prints the first of these variables that is set, or the file that its NAME_FILE names
//  await SECONDS F  calls the function F until it succeeds
constexpr std::string_view kDumpPrelude = R"sh(set -e
fail() { echo "$*" >&2; exit 1; }
has() { [ "${1#*"$2"}" != "$1" ]; }
setting() {
  for name in "$@"; do
    eval "file=\${${name}_FILE-} value=\${$name-}"
    if [ -n "$file" ]; then cat "$file"; return; fi
    if [ -n "$value" ]; then printf %s "$value"; return; fi
  done
}
await() {
  left=$1
  until "$2" </dev/null >/dev/null 2>&1; do
    left=$((left - 1))
    if [ "$left" = 0 ]; then "$2" </dev/null >&2 || fail "the database server is not ready after $1 s"; return; fi
    sleep 1
  done
}
)sh";

//  flaw TEXT  reports an error that --accept-errors accepts
constexpr std::string_view kBackPrelude = R"sh(lenient=${1-}
flaw() { [ -n "$lenient" ] || fail "$*"; echo "ERROR: $*" >&2; }
)sh";

// SQL clients take a dump that is cut off between two statements for a whole one.
//  begins TEXT     reads the first lines, which must have the text, before anything is deleted
//  rest TEXT       prints the remaining input, whose last bytes must have the text. awk needs quadratic time for a long line
constexpr std::string_view kSqlReading = R"sh(begins() {
  read -r first && read -r second && has "$first$second" "$1" || fail "the backup is no $1"
}
rest() {
  { end=$(tee /dev/fd/3 | tail -c 200); } 3>&1 || fail "the database refused the backup"
  has "$end" "$1" || flaw "the backup is cut off"
}
)sh";

// The temporary server listens on no address. Lines 4 and 5 of postmaster.pid are the port and the socket's folder.
constexpr std::string_view kPostgresClient = R"sh(PGUSER=$(setting POSTGRES_USER)
PGPASSWORD=$(setting POSTGRES_PASSWORD PGPASSWORD)
export PGUSER="${PGUSER:-postgres}" PGPASSWORD
unset PGHOSTADDR PGSERVICE PGDATABASE
[ -d "${PGHOST-}" ] || unset PGHOST
sql() { psql -XAtqw -v ON_ERROR_STOP=1 -d template1 "$@"; }
ready() {
  if [ -n "${PGDATA-}" ]; then
    PGPORT=$(sed -n 4p "$PGDATA/postmaster.pid") && PGHOST=$(sed -n 5p "$PGDATA/postmaster.pid") || return
    [ -n "$PGHOST" ] || return
    export PGPORT PGHOST
  fi
  [ -n "$(sql -c 'SHOW listen_addresses')" ]
}
)sh";
// pg_dumpall omits the settings of ALTER SYSTEM, so they precede its output, under the same heading.
//  - Some settings take a list of literals. One literal would be one library or schema with commas in its name.
//  - Before version 17, ALTER SYSTEM accepts the setting of an extension only if the session knows its name.
//  - `ssl` is omitted if its key is a file of the old data directory. The new server would not start.
//  - The new server has another identity. It must not write into the old one's WAL archive, or wait for its standbys.
constexpr std::string_view kPostgresBy = R"sh(await 60 ready
settings=$(sql -c "SELECT concat(
    CASE WHEN name LIKE '%.%' THEN
      format(E'SELECT set_config(%L, %L, false) WHERE current_setting(%L, true) IS NULL;\n', name, setting, name) END,
    format('ALTER SYSTEM SET %I = %s;', name,
      CASE WHEN name LIKE '%\_libraries' OR name IN ('search_path', 'temp_tablespaces', 'unix_socket_directories')
      THEN (SELECT coalesce(string_agg(quote_literal(btrim(item, ' \"')), ', '), 'DEFAULT')
        FROM unnest(string_to_array(setting, ',')) item)
      ELSE quote_literal(setting) END))
  FROM pg_file_settings, current_setting('ssl_key_file') key_file
  WHERE sourcefile LIKE '%/postgresql.auto.conf' AND name NOT IN ('archive_mode', 'synchronous_standby_names')
    AND (name <> 'ssl' OR key_file LIKE '/%' AND strpos(key_file, current_setting('data_directory')) <> 1)
  ORDER BY seqno")
[ -z "$settings" ] || printf '%s\n' -- '-- PostgreSQL database cluster dump' -- 'ALTER SYSTEM RESET ALL;' "$settings"
exec pg_dumpall -w
)sh";
// pg_dumpall expects the databases postgres and template1 and the folders of tablespaces to exist. It creates even the role
// that loads it. `salvage` rewrites the dump for a load that continues after errors:
//  - psql runs the rows of a COPY that cannot start as commands. So each COPY is tried without rows first.
//  - Functions in checks and generated columns get the usual search path, since the rows depend on them.
//  - The last line is dropped. It is blank, or a row that is cut off and would fail its whole table.
constexpr std::string_view kPostgresBack = R"sh(begins 'PostgreSQL database cluster dump'
export PGOPTIONS="${PGOPTIONS-} -c default_transaction_read_only=off -c statement_timeout=0"
await 600 ready
own=$(sql -c "SELECT format('CREATE ROLE %I;', current_user)")
drop() {
  printf '%s\n' "SELECT format('ALTER DATABASE %I IS_TEMPLATE false ALLOW_CONNECTIONS false', datname),
      format('SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datid = %s', oid),
      format('DROP DATABASE %I', datname)
    FROM pg_database WHERE datname NOT IN ('template0', current_database()) \\gexec"
}
roles="FROM pg_roles WHERE oid >= 16384 AND rolname <> current_user"
{
  drop
  printf '%s\n' 'CREATE DATABASE postgres TEMPLATE template0;' '\connect postgres'
  drop
  printf '%s\n' 'CREATE DATABASE template1 TEMPLATE template0 IS_TEMPLATE true;' \
    'REVOKE TEMPORARY ON DATABASE template1 FROM PUBLIC;' 'ALTER ROLE CURRENT_USER RESET ALL;' \
    "SELECT format('DROP TABLESPACE %I', spcname) FROM pg_tablespace WHERE oid >= 16384 \\gexec" \
    "SELECT format('DROP OWNED BY %I', rolname) $roles \\gexec" "SELECT format('DROP ROLE %I', rolname) $roles \\gexec"
} | sql >/dev/null
statements() {
  while IFS= read -r line; do
    if [ "${line#CREATE TABLESPACE }" != "$line" ]; then
      folder=${line##* LOCATION ?}
      folder=${folder%??}
      mkdir -p "$folder" && chown "$(stat -c %u:%g "${PGDATA:-$folder}")" "$folder" || true
    fi
    [ "$line" = "$own" ] || printf '%s\n' "$line"
    [ "${line#?connect }" = "$line" ] || break
  done
  rest '-- PostgreSQL database cluster dump complete'
}
salvage() {
  LC_ALL=C sed '$d
    /^COPY .* FROM stdin;$/,/^\\\.$/{
      /^\\\.$/{ x; s/.*//; x; b; }
      x; /./{ x; b; }; g
      s/\(.*\);$/&\n\\.\n\\if :ERROR\nCREATE TEMP TABLE IF NOT EXISTS skipped_rows ();\nCOPY skipped_rows FROM stdin\n\\else\n\1\n\\endif\n;/
      b
    }
    /^\\restrict /d
    /^\\unrestrict /d
    /^-- .*Name: .*; Type: TABLE[ ;]/s/.*/SET search_path = public;/
    /^-- .*Name: .*; Type: /s/.*/SET search_path = pg_catalog;/'
}
if [ -z "$lenient" ]; then
  statements | sql >/dev/null
else
  statements | salvage | sql -v ON_ERROR_STOP=0 --echo-errors >/dev/null || flaw "psql stopped before the end of the backup"
fi
sql -c CHECKPOINT -c 'SELECT pg_reload_conf()' >/dev/null
)sh";

// Only the server whose files are below $1, the mount of the new volume. Each database is made again, as `psql` may name it.
constexpr std::string_view kPostgresEmpty = R"sh(data=${PGDATA-}/
[ -n "${PGDATA-}" ] && [ "${data#"${1%/}/"}" != "$data" ] || exit 0
await 60 ready
sql >/dev/null <<'SQL'
SELECT format('ALTER DATABASE %I ALLOW_CONNECTIONS false', datname),
    format('SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datid = %s', oid),
    format('DROP DATABASE %I', datname),
    format('CREATE DATABASE %I TEMPLATE template0 OWNER %I ENCODING %L LC_COLLATE %L LC_CTYPE %L', datname,
      pg_get_userbyid(datdba), pg_encoding_to_char(encoding), datcollate, datctype)
  FROM pg_database WHERE NOT datistemplate \gexec
SQL
)sh";

// The temporary server has skip_networking. With a random root password only the image's own user can log in.
constexpr std::string_view kMysqlClient = R"sh(user=root
MYSQL_PWD=$(setting MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)
if [ -n "${MARIADB_RANDOM_ROOT_PASSWORD-}${MYSQL_RANDOM_ROOT_PASSWORD-}${MARIADB_ROOT_PASSWORD_HASH-}" ]; then
  user=$(setting MARIADB_USER MYSQL_USER)
  MYSQL_PWD=$(setting MARIADB_PASSWORD MYSQL_PASSWORD)
  [ -n "$user" ] || fail "the password of root is random or hashed, and there is no other user: set a root password"
fi
export MYSQL_PWD
client=mysql dump='mysqldump --loose-set-gtid-purged=OFF'
if command -v mariadb-dump >/dev/null; then client=mariadb dump=mariadb-dump; fi
server='--protocol=socket --host=localhost --max-allowed-packet=1G --default-character-set=utf8mb4'
sql() { $client $server --user="$user" --batch --raw --skip-column-names --binary-mode "$@"; }
ready() { [ "$(sql -e 'SELECT @@skip_networking')" = 0 ]; }
is_mariadb() { has "$(sql -e 'SELECT VERSION()')" MariaDB; }
)sh";
// The dump programs omit plugins, tablespaces, the settings of SET PERSIST and, unless asked, the history of versioned tables.
// They refuse a history by transaction IDs. --hex-blob doubles a row, and only root can raise the limit for a statement.
// A sequence that a table of another database uses must exist before that table. The dump replaces it later.
// With --all-databases, MySQL 8.4 dumps nothing for a user that cannot see the database `mysql`, and exits with 0.
constexpr std::string_view kMysqlBy = R"sh(await 60 ready
set -- --all-databases --hex-blob
if [ "$user" != root ]; then
  names=$(sql -e "SELECT schema_name FROM information_schema.schemata
    WHERE schema_name NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema') ORDER BY 1")
  [ -n "$names" ] || fail "the user $user has no database: grant it one, or set a root password"
  set -f
  IFS='
'
  set -- --databases $names
  unset IFS
fi
needs=
if is_mariadb; then
  by_id=$(sql -e "SELECT 1 FROM information_schema.columns WHERE generation_expression = 'ROW START' AND data_type = 'bigint'")
  if [ -z "$by_id" ] && has "$($dump --help)" dump-history && [ "$(sql -e 'SELECT @@secure_timestamp')" = NO ]; then
    set -- "$@" --dump-history
  fi
  [ "$user" != root ] || needs=$(sql -e "SELECT CONCAT('INSTALL PLUGIN IF NOT EXISTS ', name, ' SONAME ', QUOTE(dl), ';')
    FROM mysql.plugin JOIN information_schema.plugins ON plugin_name = name")
  needs=$needs$(sql -e "SELECT DISTINCT CONCAT('CREATE DATABASE IF NOT EXISTS \`', schema_name, '\` COLLATE ', default_collation_name,
      '; CREATE SEQUENCE \`', schema_name, '\`.\`', seq.table_name, '\`;')
    FROM information_schema.tables seq JOIN information_schema.schemata ON schema_name = seq.table_schema
      JOIN information_schema.columns col ON col.table_schema <> schema_name
        AND LOCATE(CONCAT('(\`', schema_name, '\`.\`', seq.table_name, '\`)'), column_default)
    WHERE table_type = 'SEQUENCE' AND NOT LOCATE('\`', CONCAT(schema_name, seq.table_name))")
elif [ "$user" = root ] && [ -n "$(sql -e "SHOW VARIABLES LIKE 'persisted_globals_load'")" ]; then
  needs=$(sql -e "SELECT CONCAT('SET PERSIST_ONLY ', variable_name, ' = ',
      IF(variable_value REGEXP '^-?[0-9]+([.][0-9]+)?\$', variable_value, QUOTE(variable_value)), ';')
    FROM performance_schema.persisted_variables WHERE variable_name NOT LIKE '%.%' ORDER BY 1;
    SELECT CONCAT('CREATE TABLESPACE ', sys.quote_identifier(name),
      IF(zip_page_size, CONCAT(' FILE_BLOCK_SIZE = ', zip_page_size), ''), ';')
    FROM information_schema.innodb_tablespaces WHERE space_type = 'General' AND name <> 'mysql'")
fi
[ -z "$needs" ] || printf '%s\n' '-- Server settings for the dump below' -- "$needs"
exec $dump $server --user="$user" --single-transaction --routines --events --no-tablespaces "$@"
)sh";
// MariaDB's image keeps the password of its account `healthcheck` in a file of the volume, so that account stays.
// The load lifts limits that the data may have been written without. Accounts other than root may not set global variables,
// name other definers or use tablespaces, so `adapt` removes those clauses. It also removes tablespaces that the dump does not
// create. A view on a view needs its definer, so the restored accounts take effect before the views.
// Without views they take effect only at the end, so one more connection tries the password.
// Under LOCK TABLES, MariaDB refuses the rows of a table that has a sequence as a default.
constexpr std::string_view kMysqlBack = R"sh(begins ' dump '
line=
until has "$line" '-- Current Database: ' || has "$line" 'CREATE TABLE '; do
  IFS= read -r line || fail "the backup holds no database: make a new one with homeostat backup now"
  second="$second
$line"
done
await 600 ready
drops=$(sql -e "SELECT CONCAT('DROP DATABASE ', CHAR(96 USING utf8mb4),
    REPLACE(schema_name, CHAR(96 USING utf8mb4), CHAR(96, 96 USING utf8mb4)), CHAR(96, 59 USING utf8mb4))
  FROM information_schema.schemata WHERE schema_name NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')")
kept=
if [ "$user" = root ] && [ -n "$(sql -e "SHOW TABLES FROM mysql LIKE 'global_priv'")" ]; then
  kept=$(sql -e "SELECT CONCAT('REPLACE INTO mysql.global_priv VALUES (', QUOTE(Host), ',', QUOTE(User), ',', QUOTE(Priv), ');')
    FROM mysql.global_priv WHERE User = 'healthcheck'")
fi
session='foreign_key_checks = 0, lock_wait_timeout = 60'
if is_mariadb; then
  session="$session, check_constraint_checks = 0, innodb_strict_mode = 0, max_statement_time = 0"
elif [ "$user" = root ]; then
  session="$session, innodb_strict_mode = 0 /*!80013 , sql_require_primary_key = 0 */"
  drops=$drops$(sql -e "DO 0; /*!80000 SELECT CONCAT('DROP TABLESPACE ', sys.quote_identifier(name), CHAR(59 USING utf8mb4))
    FROM information_schema.innodb_tablespaces WHERE space_type = 'General' AND name <> 'mysql' */")
fi
if [ "$user" = root ]; then
  limits=$(sql -e "SELECT CONCAT('SET GLOBAL max_allowed_packet = ', @@global.max_allowed_packet,
    ', GLOBAL log_bin_trust_function_creators = ', @@log_bin_trust_function_creators + 0,
    IF(@@event_scheduler = 'ON', ', GLOBAL event_scheduler = ON;', ';'))")
  sql -e 'SET GLOBAL max_allowed_packet = 1073741824, GLOBAL log_bin_trust_function_creators = 1'
  if has "$limits" event_scheduler; then sql -e 'SET GLOBAL event_scheduler = OFF'; fi
fi
adapt() {
  set -- -e '/^INSERT /b' -e '/^(/b' -e 's/^LOCK TABLES `.*` WRITE;$//' -e '/^CREATE TABLESPACE /h' \
    -e '/^) /{ x; /./{ x; b; }; x; /TABLESPACE .mysql. /b' -e 's,/\*!50100 TABLESPACE `[^`]*` \*/,,; }'
  [ "$user" = root ] || set -- "$@" -e '/^\/\*![0-9]* SET GLOBAL /d' -e 's/ DEFINER=`[^`]*`\(@`[^`]*`\)\{0,1\}/ DEFINER=CURRENT_USER/'
  [ "$user" != root ] || set -- "$@" -e 's/^-- Final view structure for .*/FLUSH PRIVILEGES;/'
  LC_ALL=C sed "$@"
}
{
  printf '%s\n' "SET $session;" "$drops" "$first" "$second"
  rest '-- Dump completed'
} | adapt | sql --comments ${lenient:+--force} >/dev/null || [ -n "$lenient" ]
[ "$user" != root ] || refusal=$(printf '%s\n' "$limits" "$kept" 'FLUSH PRIVILEGES;' | sql 2>&1 && sql -e 'DO 0' 2>&1) ||
  if has "$refusal" 'ERROR 1045 '; then
    flaw "Access denied for root: the service needs the password that root had at the time of the backup"
  else
    flaw "$refusal"
  fi
)sh";

// The temporary server is the only one that forks. Images from MongoDB 6 on have only the shell mongosh.
constexpr std::string_view kMongoClient = R"sh(user=$(setting MONGO_INITDB_ROOT_USERNAME)
password=$(setting MONGO_INITDB_ROOT_PASSWORD)
shell=mongo
if command -v mongosh >/dev/null; then shell=mongosh; fi
[ -n "${MONGO_VERSION-}" ] || port=${PORT-}
as_root() {
  program=$1
  shift
  [ -z "$user" ] || set -- --username="$user" --password="$password" --authenticationDatabase=admin "$@"
  "$program" --host=127.0.0.1 --port="${port:-27017}" "$@"
}
js() {
  as_root "$shell" --quiet admin --eval "function must(reply) { if (!reply.ok) throw Error(reply.errmsg); return reply; } $1" \
    </dev/null >&2
}
ready() { js 'if ((must(db.adminCommand({getCmdLineOpts: 1})).parsed.processManagement || {}).fork) quit(1)'; }
)sh";
constexpr std::string_view kMongoBy = R"sh(await 60 ready
as_root mongodump --archive
)sh";
// --drop would replace the account of mongorestore, and so end its login before it builds the indexes. That account stays.
// A dump lacks the configuration of a replica set. The service's health check often supplies it.
constexpr std::string_view kMongoBack = R"sh(await 600 ready
writable() { js 'if (!db.adminCommand({isMaster: 1}).ismaster) quit(1)'; }
(await 60 writable) 2>/dev/null || {
  flaw "the replica set has no primary on an empty volume: call rs.initiate() in the health check, or back up files"
  js "must(db.adminCommand({replSetInitiate: {members: [{_id: 0, host: '127.0.0.1:${port:-27017}'}],
    _id: (set => set.replSet || set.replSetName)(db.adminCommand({getCmdLineOpts: 1}).parsed.replication)}}))"
  flaw "the only member of the new replica set is 127.0.0.1: set its host name with rs.reconfig()"
  await 60 writable
}
names='must(db.adminCommand({listDatabases: 1})).databases.map(each => each.name)
  .filter(name => !["admin", "config", "local"].includes(name))'
js "for (const name of $names) must(db.getSiblingDB(name).dropDatabase());"'
for (const name of db.getCollectionNames()) if (!name.startsWith("system.")) must(db.runCommand({drop: name}));
const own = must(db.runCommand({connectionStatus: 1})).authInfo.authenticatedUsers;
for (const each of db.getCollection("system.users").find().toArray()) {
  if (!own.some(it => it.user == each.user && it.db == each.db)) must(db.getSiblingDB(each.db).runCommand({dropUser: each.user}));
}
for (const each of db.getCollection("system.roles").find().toArray()) {
  must(db.getSiblingDB(each.db).runCommand({dropRole: each.role}));
}'
set -- mongorestore --archive --bypassDocumentValidation --nsExclude='config.*'
if [ -z "$lenient" ]; then
  as_root "$@" --stopOnError
else
  as_root "$@" || { js "if (!$names.length) quit(1)"; flaw "mongorestore stopped before the end of the backup"; }
fi
)sh";

// redis-cli ends with 0 after an error reply, so the replies are compared. PORT counts only outside the official image.
constexpr std::string_view kRedisClient = R"sh(password=$(setting REDIS_PASSWORD REDISCLI_AUTH)
unset REDISCLI_AUTH
[ -z "${REDIS_VERSION-}" ] || unset PORT
cli() { redis-cli -p "${REDIS_PORT:-${PORT:-6379}}" "$@"; }
ready() {
  reply=$(cli PING) || return
  if has "$reply" NOAUTH && [ -n "$password" ]; then export REDISCLI_AUTH="$password"; reply=$(cli PING); fi
  if has "$reply" NOAUTH; then echo "set REDIS_PASSWORD or REDIS_PASSWORD_FILE to the password of the server"; fi
  [ "$reply" = PONG ]
}
work=$(mktemp -d 2>/dev/null || mktemp -d "$PWD/dump.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
)sh";
constexpr std::string_view kRedisBy = R"sh(await 60 ready
cli --rdb "$work/dump.rdb" >&2
cat "$work/dump.rdb"
)sh";
// A running server loads a dump only as a replica. So a second server loads the file, and the real one copies it.
// The second changes its role twice to forget the replication ID in the file. Else the real one would copy nothing.
// A server in cluster mode refuses that. With --accept-errors it takes all slots, and imports the keys.
constexpr std::string_view kRedisBack = R"sh(cat >"$work/dump.rdb"
await 600 ready
has "$(cli INFO replication)" role:master || flaw "the server is a replica, and copies the data of its primary: restore the primary"
clustered=
if has "$(cli INFO cluster)" cluster_enabled:1; then
  clustered=1
  flaw "a dump lacks the slots and peers of Redis in cluster mode: remove dump from x-copies, to back up files"
fi
must() { reply=$(cli "$@"); has "$reply" OK || fail "$1: $reply"; }
port=$((20000 + $$ % 10000)) key=$(cat /proc/sys/kernel/random/uuid)
set --
set -f
for word in $(cli MODULE LIST); do [ "${word#/}" = "$word" ] || [ "${word%.so}" = "$word" ] || set -- "$@" --loadmodule "$word"; done
option() { reply=$(cli CONFIG GET "$1"); reply=${reply#"$1"}; printf %s "${reply#?}"; }
auth=$(option masterauth) account=$(option masteruser)
detach() { cli REPLICAOF NO ONE; cli CONFIG SET masterauth "$auth"; cli CONFIG SET masteruser "$account"; }
redis-server --bind 127.0.0.1 --port "$port" --requirepass "$key" --dir "$work" --save '' --databases 1024 \
  --repl-diskless-sync yes --repl-diskless-sync-delay 0 "$@" >"$work/log" 2>&1 &
second=$!
trap 'set +e; { detach; kill "$second"; } >/dev/null 2>&1; rm -rf "$work"' EXIT
other() { REDISCLI_AUTH=$key redis-cli -p "$port" "$@"; }
answers() { [ "$(other PING)" = PONG ]; }
settled() { answers || ! kill -0 "$second"; }
await 3600 settled
answers || fail "the backup cannot be loaded:" $(sed -n '/WARNING/d; /Server initialized/,$s/^[0-9]*:M [^#]* # //p' "$work/log")
if [ -n "$clustered" ]; then
  cli CLUSTER ADDSLOTS $(seq 0 16383) >/dev/null
  serves() { has "$(cli CLUSTER INFO)" cluster_state:ok; }
  await 60 serves
  cli --cluster import "127.0.0.1:${REDIS_PORT:-${PORT:-6379}}" --cluster-from "127.0.0.1:$port" --cluster-from-pass "$key" \
    --cluster-copy --cluster-replace >"$work/log" || flaw "$(tail -n 1 "$work/log")"
else
  for _ in 1 2; do other REPLICAOF 127.0.0.1 "$port"; other REPLICAOF NO ONE; done >/dev/null
  [ -z "$account" ] || must CONFIG SET masteruser ""
  must CONFIG SET masterauth "$key"
  must REPLICAOF 127.0.0.1 "$port"
  copied() { has "$(cli INFO replication)" master_link_status:up; }
  await 3600 copied
  has "$(other INFO stats)" sync_partial_ok:0 || fail "the server did not copy the whole backup"
  must REPLICAOF NO ONE
fi
written() {
  info=$(cli INFO persistence)
  has "$info" aof_rewrite_in_progress:0 && has "$info" aof_rewrite_scheduled:0 && has "$info" rdb_bgsave_in_progress:0
}
await 3600 written
has "$info" aof_last_bgrewrite_status:ok || fail "the server cannot write its append-only file"
saved() { reply=$(cli SAVE); echo "$reply"; [ "$reply" = OK ]; }
await 60 saved
)sh";

struct DumpScripts {
  std::string_view kind;
  std::string_view client;   // defines `ready`
  std::string_view reading;  // functions for `back`
  std::string_view by;
  std::string_view back;
};
constexpr std::array kDumpScripts{
    DumpScripts{"postgres", kPostgresClient, kSqlReading, kPostgresBy, kPostgresBack},
    DumpScripts{"mariadb", kMysqlClient, kSqlReading, kMysqlBy, kMysqlBack},
    DumpScripts{"mysql", kMysqlClient, kSqlReading, kMysqlBy, kMysqlBack},
    DumpScripts{"mongodb", kMongoClient, "", kMongoBy, kMongoBack},
    DumpScripts{"redis", kRedisClient, "", kRedisBy, kRedisBack},
};

}  // namespace

std::optional<DatabaseCommands> ScriptsOfDump(std::string_view kind, LoadErrors errors) {
  const auto found = std::ranges::find(kDumpScripts, kind, &DumpScripts::kind);
  if (found == kDumpScripts.end()) return std::nullopt;
  const std::string start = std::string(kDumpPrelude).append(found->client);
  // The fourth word is $0, the name of the script in error messages.
  DatabaseCommands commands{
      {"sh", "-c", std::string(start).append(found->by), std::string(kind) + "-dump"},
      {"sh", "-c", std::string(start).append(kBackPrelude).append(found->reading).append(found->back),
       std::string(kind) + "-restore"}};
  if (errors == LoadErrors::kAccept) commands.back.emplace_back("accept-errors");
  return commands;
}

std::string PostgresEmptyingScript() {
  return std::string(kDumpPrelude).append(kPostgresClient).append(kPostgresEmpty);
}

}  // namespace hs
