import { readFileSync } from 'node:fs';
import t from 'tap';
import { commandReference } from '../src/reference/command-reference.js';

t.test('docs/reference/commands.md is up to date', async (t) => {
  const page = readFileSync(new URL('../../../docs/reference/commands.md', import.meta.url), 'utf8');
  t.equal(page, commandReference(), "docs/reference/commands.md: run 'npm run generate'");
});

t.test('the reference has subcommands, flags and examples, but nothing that the help hides', async (t) => {
  const page = commandReference();
  t.match(page, '\n### kubelab chaos inject\n');
  t.match(page, "\n| `--wipe` | also delete the cluster's state; files that kubelab did not create stay |\n");
  t.match(page, '\n  kubelab chaos heal f3\n');
  t.notMatch(page, /set-up-containers|--prepared/);
});

t.test('a group of flags that two commands share is described once', async (t) => {
  const page = commandReference();
  t.equal(page.match(/^\| `--crds <path>` /gm)?.length, 1);
  t.match(page, /^These flags work as for \[`kubelab test`\]\(#kubelab-test\): .*`--crds <path>`/m);
});
