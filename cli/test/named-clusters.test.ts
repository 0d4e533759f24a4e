import t from 'tap';
import {
  clusterFlag,
  clusterNameOf,
  hoistClusterOptions,
  isClusterName,
  namedDataDirectory,
  withClusterFlag,
} from '../src/cluster/data-directory.js';

const defaultDirectory = '/home/ann/shop/.kubelab';

t.test('a named cluster has its folder next to the default one', async (t) => {
  t.equal(namedDataDirectory(defaultDirectory, 'a'), '/home/ann/shop/.kubelab-a');
  t.equal(clusterNameOf(defaultDirectory, '/home/ann/shop/.kubelab-a'), 'a');
  for (const otherDirectory of [defaultDirectory, '/home/ann/.kubelab-a', '/home/ann/shop/.kubelab-A/x'])
    t.equal(clusterNameOf(defaultDirectory, otherDirectory), undefined, otherDirectory);
  for (const invalidName of ['', 'A', '../x', '-a', 'a-', 'a b'])
    t.notOk(isClusterName(invalidName), invalidName);
});

t.test('commands suggested in messages get the --name or --data flag of the selected cluster', async (t) => {
  const message = "to undo: 'kubelab resume node-1'; 'kubelab --data /x down' ends it; kubelab is ready";
  const withFlag = (directory: string) => withClusterFlag(message, clusterFlag(defaultDirectory, directory));
  t.equal(withFlag(defaultDirectory), message);
  t.match(
    withFlag('/home/ann/shop/.kubelab-a'),
    "'kubelab --name a resume node-1'; 'kubelab --data /x down'",
  );
  t.match(withFlag('/tmp/my lab'), "'kubelab --data '/tmp/my lab' resume node-1'");
  t.match(withFlag('/tmp/lab'), /kubelab is ready$/);
});

t.test('--data and --name work in any position, but not among the arguments of kubectl', async (t) => {
  t.strictSame(hoistClusterOptions(['status', '--name', 'a', '-o', 'json']), [
    '--name',
    'a',
    'status',
    '-o',
    'json',
  ]);
  t.strictSame(hoistClusterOptions(['down', '--data=/x', '--wipe']), ['--data=/x', 'down', '--wipe']);
  t.strictSame(hoistClusterOptions(['kubectl', 'get', '--name', 'a']), ['kubectl', 'get', '--name', 'a']);
  t.strictSame(hoistClusterOptions(['--name', 'a', 'kubectl', 'run', '--data', 'b']), [
    '--name',
    'a',
    'kubectl',
    'run',
    '--data',
    'b',
  ]);
  t.strictSame(hoistClusterOptions(['status', '--data']), ['--data', 'status']);
  t.strictSame(hoistClusterOptions(['trace', '--from', 'kubectl', '--name', 'a']), [
    '--name',
    'a',
    'trace',
    '--from',
    'kubectl',
  ]);
});
