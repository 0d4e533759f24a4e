import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import t from 'tap';

const containerSetupScript = `ip link set lo up
mount -n -t tmpfs tmpfs /run
touch /run/.containerenv
mount -n -t tmpfs tmpfs /etc
printf 'nameserver 127.0.0.1\\nsearch corp.test\\n' >/etc/resolv.conf
echo 'hosts: files dns' >/etc/nsswitch.conf
echo '127.0.0.4 listed' >/etc/hosts
exec "$@"`;

/** Runs a command in new mount and network namespaces that look like a container to the DNS lookup code. */
function runInContainer(...command: string[]) {
  const userNamespaceArgs = process.getuid?.() === 0 ? [] : ['--map-root-user'];
  const args = [
    ...userNamespaceArgs,
    '--mount',
    '--net',
    'sh',
    '-ec',
    containerSetupScript,
    'sh',
    ...command,
  ];
  return spawnSync('unshare', args, { encoding: 'utf8', timeout: 25_000 });
}

t.test('DNS lookups of stopped containers do not delay other connections', async (t) => {
  if (runInContainer('true').status !== 0) {
    return void t.pass(t.name, { skip: 'needs iproute2, and root or user namespaces' });
  }
  // This program starts a mock DNS server, connects to live and dead container names, and prints the address
  // or error code of each attempt.
  const programPath = fileURLToPath(new URL('./container-names-main.js', import.meta.url));
  const { status, stdout, stderr } = runInContainer(process.execPath, programPath);
  t.equal(status, 0, 'the clients finish', { stderr });
  // `first` has the live names, which resolve while dead names hang. `failsFirst` is the name that had timed
  // out before. `restarted` and `moved` follow DNS changes, and `searched` needs the search domain.
  t.strictSame(JSON.parse(stdout), {
    first: ['127.0.0.2', '127.0.0.4'],
    failures: ['EAI_AGAIN'],
    failsFirst: 'dead-0',
    restarted: '127.0.0.5',
    moved: '127.0.0.6',
    searched: '127.0.0.3',
    unknown: 'ENOTFOUND',
    fetched: 200,
  });
});
