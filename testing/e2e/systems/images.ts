import { existsSync, readdirSync } from 'node:fs';
import type { MachineImage } from '../src/machine-images.js';

/**
 * Container images for tests, built from this machine's programs. They imitate the users, entrypoints and
 * stop signals of the public nginx, curl and postgres images.
 */
const busybox = '/bin/busybox';
const applets = ['sh', 'cat', 'chown', 'id', 'mkdir', 'readlink', 'sleep', 'stat', 'tty'];
const busyboxLinks = Object.fromEntries(applets.map((name) => [`bin/${name}`, 'busybox']));
const pathVariable = 'PATH=/usr/sbin:/usr/bin:/bin';

const accountFiles = (name: string, id: number) => ({
  'etc/passwd': `root:x:0:0::/:/bin/sh\n${name}:x:${id}:${id}::/:/bin/sh\n`,
  'etc/group': `root:x:0:\n${name}:x:${id}:\n`,
});

export const greeterImage: MachineImage = {
  programs: [busybox],
  files: { ...accountFiles('app', 1_000), 'etc/greeting': 'hello from the image\n' },
  links: busyboxLinks,
  config: {
    User: 'app',
    Env: [pathVariable],
    Cmd: ['sh', '-c', 'trap exit TERM; cat /etc/greeting; sleep 3600 & wait'],
  },
};

const nginxConfiguration = `user nginx;
error_log /dev/stderr notice;
events {}
http { access_log /dev/stdout; server { listen 80; root /var/www; } }
`;

/** Starts as root, and serves as another user. */
export const nginxImage: MachineImage = {
  programs: ['/usr/sbin/nginx'],
  files: {
    ...accountFiles('nginx', 101),
    'etc/nginx/nginx.conf': nginxConfiguration,
    'var/www/index.html': 'Welcome to nginx!\n',
    'var/lib/nginx/.keep': '',
    'run/.keep': '',
  },
  config: { Env: [pathVariable], Cmd: ['nginx', '-g', 'daemon off;'], StopSignal: 'SIGQUIT' },
};

const curlImage: MachineImage = {
  programs: [busybox, '/usr/bin/curl'],
  files: accountFiles('curl', 100),
  links: busyboxLinks,
  config: { User: '100:100', Env: [pathVariable], Entrypoint: ['curl'] },
};

const postgresEntrypoint = `set -e
if [ "$(id -u)" = 0 ]; then
  mkdir -p "$PGDATA"
  chown -R postgres "$PGDATA"
  exec /usr/bin/setpriv --reuid postgres --regid postgres --init-groups sh "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --auth trust --no-sync
  echo 'hostssl all all all trust' >>"$PGDATA/pg_hba.conf"
fi
exec postgres -h 0.0.0.0 -k '' "$@"
`;

function buildPostgresImage(): MachineImage {
  const versionsFolder = '/usr/lib/postgresql';
  const version = (existsSync(versionsFolder) ? readdirSync(versionsFolder) : []).find((name) =>
    existsSync(`${versionsFolder}/${name}/bin/postgres`),
  );
  if (version === undefined) throw new Error('PostgreSQL is missing: apt-get install postgresql');
  const binaries = ['bin/postgres', 'bin/initdb', 'bin/psql', 'lib/plpgsql.so', 'lib/dict_snowball.so'];
  const dataFolder = '/var/lib/postgresql/data';
  return {
    programs: [
      busybox,
      '/usr/bin/setpriv',
      ...binaries.map((file) => `${versionsFolder}/${version}/${file}`),
    ],
    folders: [`/usr/share/postgresql/${version}`, '/usr/share/zoneinfo/Etc'],
    files: { ...accountFiles('postgres', 999), 'entrypoint.sh': postgresEntrypoint },
    links: busyboxLinks,
    config: {
      Env: [`${pathVariable}:${versionsFolder}/${version}/bin`, `PGDATA=${dataFolder}/pgdata`],
      Entrypoint: ['sh', '/entrypoint.sh'],
      Volumes: { [dataFolder]: {} },
      StopSignal: 'SIGINT',
    },
  };
}

export const applicationImages = () => ({
  nginx: nginxImage,
  curl: curlImage,
  postgres: buildPostgresImage(),
});
