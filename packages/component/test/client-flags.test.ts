import t from 'tap';
import { clientFlags, programOf, withKubeconfigDefaults } from '../src/client-flags.js';
import { parseFlags } from '../src/flags.js';

t.test('only a kubeconfig with a path makes the flags of a cluster optional', async (t) => {
  const of = (...args: string[]) => withKubeconfigDefaults(args, () => 'unique');
  t.match(of('--kubeconfig', 'a.conf').join(' '), /^--name=unique .*--cert-file= .*a\.conf$/);
  t.notMatch(of('--kubeconfig=a.conf', '--cert-file=own.crt').join(' '), /--listen/);
  for (const args of [[], ['--kubeconfig='], ['--kubeconfig', '']]) t.same(of(...args), args);
});

t.test('the flags of a program are checked', async (t) => {
  const of = (...args: string[]) => programOf(parseFlags(clientFlags, ['--program=/bin/mine', ...args]));
  t.match(of('--program-dir=/d', '--program-args=["a b"]'), { path: '/bin/mine', args: ['a b'] });
  t.throws(() => of(), /absolute paths/);
  t.throws(() => of('--program-dir=/d', '--program-args=[1]'), /JSON list of strings/);
});
