// Real servers for the probe's long test. All of them listen only on loopback.

export interface RealServer {
  readonly name: string;
  readonly protocol: string;
  /** A Debian package and one of its files, or a package of conda-forge. */
  readonly source: { readonly apt: string; readonly file: string } | { readonly conda: string };
  /** Whether regular CI runs this server. */
  readonly isCheap?: boolean;
  /** Whether the server logs nothing about the probe. */
  readonly isQuiet?: boolean;
  /** Runs in an empty directory. The server listens on $PORT, and may also use $PORT2 and $PORT3. */
  readonly script: string;
}

const nginxSource = { apt: 'nginx-light', file: '/usr/sbin/nginx' };
const nginxScript = (listenFlags: string, directives = '') => `
  touch users
  echo "daemon off; pid pid; events {} http {
    access_log off; ${directives}
    $(printf '%s_temp_path temp; ' client_body proxy fastcgi uwsgi scgi)
    server { listen 127.0.0.1:$PORT ${listenFlags}; auth_basic shop; auth_basic_user_file users; }
  }" >nginx.conf
  exec nginx -p "$PWD" -c nginx.conf -e stderr`;
const mysqlFlags = '--no-defaults --user="$(id -un)" --datadir="$PWD/data"';
const mysqlListenFlags = '--bind-address=127.0.0.1 --port=$PORT --socket="$PWD/socket"';

export const realServers: readonly RealServer[] = [
  { name: 'nginx', protocol: 'http', source: nginxSource, script: nginxScript('') },
  {
    name: 'nginx with TLS',
    protocol: 'https',
    source: nginxSource,
    isCheap: true,
    script: `
      openssl req -x509 -newkey ed25519 -nodes -subj /CN=shop -keyout key -out cert
      ${nginxScript('ssl', 'ssl_certificate cert; ssl_certificate_key key;')}`,
  },
  {
    name: 'Redis',
    protocol: 'redis',
    source: { apt: 'redis-tools', file: '/usr/bin/redis-check-rdb' },
    isCheap: true,
    isQuiet: true,
    // redis-server and its check tools are one binary, which selects its mode by its name.
    script: `exec -a redis-server redis-check-rdb --bind 127.0.0.1 --port $PORT --requirepass secret --save ''`,
  },
  {
    name: 'PostgreSQL',
    protocol: 'postgres',
    source: { apt: 'postgresql', file: '/usr/lib/postgresql' },
    isCheap: true,
    isQuiet: true,
    script: `
      PATH=$(printf %s: /usr/lib/postgresql/*/bin)$PATH
      echo secret >password
      initdb --no-sync --auth=scram-sha-256 --pwfile=password data
      exec postgres -D data -h 127.0.0.1 -p $PORT -k ''`,
  },
  {
    name: 'PgBouncer',
    protocol: 'postgres',
    source: { apt: 'pgbouncer', file: '/usr/sbin/pgbouncer' },
    script: `
      echo '"shop" "secret"' >users
      printf '%s\\n' '[databases]' "shop=host=127.0.0.1 port=$PORT2" '[pgbouncer]' listen_addr=127.0.0.1 \\
        listen_port=$PORT unix_socket_dir= auth_type=scram-sha-256 auth_file=users >config
      exec pgbouncer config`,
  },
  {
    name: 'etcd',
    protocol: 'grpc',
    source: { apt: 'etcd-server', file: '/usr/bin/etcd' },
    script: `
      peer=http://127.0.0.1:$PORT2
      exec etcd --{listen,advertise}-client-urls=http://127.0.0.1:$PORT \\
        --{listen,initial-advertise}-peer-urls=$peer --initial-cluster=default=$peer`,
  },
  {
    name: 'MariaDB',
    protocol: 'mysql',
    source: { apt: 'mariadb-server', file: '/usr/bin/mariadbd-safe' },
    script: `
      mariadb-install-db ${mysqlFlags} --skip-name-resolve --skip-test-db --auth-root-authentication-method=normal
      echo "CREATE USER shop IDENTIFIED BY 'secret';" >init.sql
      exec mariadbd ${mysqlFlags} ${mysqlListenFlags} --feedback=OFF --init-file="$PWD/init.sql"`,
  },
  {
    name: 'MySQL',
    protocol: 'mysql',
    source: { conda: 'mysql-server' },
    script: `
      mysqld ${mysqlFlags} --initialize
      echo "CREATE USER shop IDENTIFIED BY 'secret';" >init.sql
      exec mysqld ${mysqlFlags} ${mysqlListenFlags} --mysqlx=OFF --init-file="$PWD/init.sql"`,
  },
  {
    name: 'MongoDB',
    protocol: 'mongodb',
    source: { conda: 'mongodb' },
    script: 'exec mongod --auth --dbpath . --bind_ip 127.0.0.1 --port $PORT --nounixsocket',
  },
  {
    name: 'RabbitMQ',
    protocol: 'amqp',
    source: { apt: 'rabbitmq-server', file: '/usr/lib/rabbitmq/bin/rabbitmq-server' },
    // Without a running epmd, Erlang would start one as a daemon that outlives the test.
    script: `
      export ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT=$PORT2 RABBITMQ_DIST_PORT=$PORT3
      export RABBITMQ_NODENAME=probe@localhost RABBITMQ_NODE_IP_ADDRESS=127.0.0.1 RABBITMQ_NODE_PORT=$PORT
      export RABBITMQ_{MNESIA,LOG}_BASE=$PWD RABBITMQ_{CONFIG,CONF_ENV,ENABLED_PLUGINS}_FILE=$PWD/none
      export RABBITMQ_LOGS=- ERL_FLAGS='-kernel inet_dist_use_interface {127,0,0,1}'
      epmd &
      exec /usr/lib/rabbitmq/bin/rabbitmq-server`,
  },
];
