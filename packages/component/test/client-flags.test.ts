import t from 'tap';
import { clientFlags, programConfigOf, withKubeconfigDefaults } from '../src/client-flags.js';
import { parseFlags } from '../src/flags.js';

t.test('--name, --listen and the TLS flags get defaults only with a non-empty --kubeconfig', async (t) => {
  const withDefaults = (...args: string[]) => withKubeconfigDefaults(args, () => 'unique');
  t.match(withDefaults('--kubeconfig', 'a.conf').join(' '), /^--name=unique .*--cert-file= .*a\.conf$/);
  t.notMatch(withDefaults('--kubeconfig=a.conf', '--cert-file=own.crt').join(' '), /--listen/);
  for (const args of [[], ['--kubeconfig='], ['--kubeconfig', '']]) t.strictSame(withDefaults(...args), args);
});

t.test('--program-dir must be absolute, and --program-args must be a JSON list of strings', async (t) => {
  const parseProgram = (...args: string[]) =>
    programConfigOf(parseFlags(clientFlags, ['--program=/bin/mine', ...args]));
  t.match(parseProgram('--program-dir=/d', '--program-args=["a b"]'), { path: '/bin/mine', args: ['a b'] });
  t.throws(() => parseProgram(), /absolute paths/);
  t.throws(() => parseProgram('--program-dir=/d', '--program-args=[1]'), /JSON list of strings/);
});
