// Tests where a rootless cluster may create its cgroup.
import t from 'tap';
import { usableParents } from '../src/rootless/cgroups.adapter.js';
import { runsInUserSlice } from '../src/rootless/scope.adapter.js';

const terminal = '/user.slice/user-1000.slice/user@1000.service/app.slice/vte-spawn-1.scope';
const sshSession = '/user.slice/user-1000.slice/session-3.scope';

t.test("systemd's slices are left alone, but a delegated parent is used", async (t) => {
  t.strictSame(usableParents(terminal, false), [terminal]);
  t.strictSame(usableParents(sshSession, false), [sshSession]);
  t.strictSame(usableParents('/ann/shell', false), ['/ann/shell', '/ann']);
  t.strictSame(usableParents(terminal, true), ['']);
});

t.test('without lingering, only a process of a logged-in user gets a scope', async (t) => {
  t.ok(runsInUserSlice(terminal, 1000));
  t.notOk(runsInUserSlice(terminal, 100), "another user's terminal, after su");
  t.ok(runsInUserSlice(sshSession, 1000));
  t.notOk(runsInUserSlice(sshSession, 100), "another user's session, after su");
  t.notOk(runsInUserSlice('/system.slice/gitlab-runner.service', 1000));
  t.notOk(runsInUserSlice(undefined, 1000));
});
