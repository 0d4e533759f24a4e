import { execFileSync } from 'node:child_process';
import t from 'tap';

const kubeletMainUrl = new URL('../../src/main.js', import.meta.url).href;

/**
 * Runs `shellSetup` in a shell, starts the kubelet from that shell, and runs `command` as a child process of
 * the kubelet. Returns the command's output.
 */
function runInKubeletChild(shellSetup: string, command: string): string {
  const program = `process.argv.push('kubelet', '--help');
    const write = process.stdout.write;
    process.stdout.write = () => true;
    await import(${JSON.stringify(kubeletMainUrl)});
    process.stdout.write = write;
    (await import('node:child_process')).spawnSync('sh', ['-c', ${JSON.stringify(command)}], { stdio: 'inherit' });`;
  const args = ['-c', `${shellSetup}; exec "$0" --input-type=module -e "$1"`, process.execPath, program];
  return execFileSync('bash', args, { encoding: 'utf8' });
}

t.test('the kubelet does not leak inherited file descriptors to its child processes', async (t) => {
  t.equal(runInKubeletChild('exec 7</dev/null 77</dev/null', 'ls /proc/$$/fd; :'), '0\n1\n2\n');
});

t.test('child processes of the kubelet get umask 022, regardless of the inherited umask', async (t) => {
  t.equal(runInKubeletChild('umask 077', 'umask'), '0022\n');
});
