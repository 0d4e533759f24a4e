import { execFileSync } from 'node:child_process';
import t from 'tap';

const main = new URL('../../src/main.js', import.meta.url).href;

/** Starts the kubelet's program from a shell, and returns what a child of it prints for `command`. */
function inChildOfKubelet(setUp: string, command: string): string {
  const program = `process.argv.push('kubelet', '--help');
    const write = process.stdout.write;
    process.stdout.write = () => true;
    await import(${JSON.stringify(main)});
    process.stdout.write = write;
    (await import('node:child_process')).spawnSync('sh', ['-c', ${JSON.stringify(command)}], { stdio: 'inherit' });`;
  const args = ['-c', `${setUp}; exec "$0" --input-type=module -e "$1"`, process.execPath, program];
  return execFileSync('bash', args, { encoding: 'utf8' });
}

t.test('descriptors of the program that started the kubelet do not reach its children', async (t) => {
  t.equal(inChildOfKubelet('exec 7</dev/null 77</dev/null', 'ls /proc/$$/fd; :'), '0\n1\n2\n');
});

t.test('the umask of the program that started the kubelet does not reach its children', async (t) => {
  t.equal(inChildOfKubelet('umask 077', 'umask'), '0022\n');
});
