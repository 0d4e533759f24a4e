// Runs faults and failover rows with the nftables features of WSL and LinuxKit. In a mount namespace, a
// script replaces `nft`, and rejects the expressions that such a kernel lacks.
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { skipFileIf } from '@kubelab/world/needs';
import t, { type Test } from 'tap';
import { renderApplication, writeScenario } from '../failover/corpus/corpus.js';
import { createScratchFolder, kubelabEntry } from '../src/failover.js';
import { run } from '../src/run.js';

const nft = '/usr/sbin/nft';
const missingExpressions = { WSL: 'fwd', LinuxKit: 'numgen|fib' };

skipFileIf(process.getuid?.() === 0 && existsSync(nft) ? undefined : 'needs root and nft');
t.setTimeout(1_800_000);

const wrapperScript = (realNft: string, expressions: string): string => `#!/bin/sh
case " $* " in *' -f - '*) ;; *) exec ${realNft} "$@" ;; esac
rules=$(cat)
if printf '%s\\n' "$rules" | grep -Eqw '${expressions}'; then
  echo 'Error: Could not process rule: No such file or directory' >&2
  exit 1
fi
printf '%s\\n' "$rules" | ${realNft} "$@"
`;

async function runWith(t: Test, kernel: keyof typeof missingExpressions, flags: readonly string[]) {
  const folder = await createScratchFolder(t);
  const [realNft, wrapper, report] = [join(folder, 'real-nft'), join(folder, 'nft'), join(folder, 'report')];
  copyFileSync(nft, realNft);
  writeFileSync(wrapper, wrapperScript(realNft, missingExpressions[kernel]), { mode: 0o755 });
  const file = writeScenario(renderApplication('resilient-caller'), join(folder, 'app'));
  const { code, stdout, stderr } = await run(
    'unshare',
    [
      ...['--mount', 'sh', '-c', `mount --bind ${wrapper} ${nft} && exec "$@"`, 'sh'],
      ...[
        process.execPath,
        kubelabEntry,
        'test',
        '--scenario',
        file,
        '--jobs=1',
        '--report',
        report,
        ...flags,
      ],
    ],
    { timeoutMs: 1_500_000 },
  );
  t.equal(code, 0, 'the exit code', { output: `${stderr}${stdout}` });
  const { cases }: { cases: { id: string; verdict: string; faults: { hits?: number }[] }[] } = JSON.parse(
    readFileSync(join(report, 'report.json'), 'utf8'),
  );
  return { cases, stderr };
}

t.test('in WSL, the extended rows have verdicts', async (t) => {
  const { cases, stderr } = await runWith(t, 'WSL', [
    '--extended',
    '--only=dns-outage,slow,unreachable,blackout',
  ]);
  t.match(stderr, 'userspace mode: the kernel lacks CONFIG_NFT_FWD_NETDEV');
  t.strictSame(new Set(cases.map(({ verdict }) => verdict)), new Set(['passed']));
  t.ok(cases.find(({ id }) => id === 'slow.backend')?.faults[0]?.hits, 'the delay hit connections');
});

t.test('on LinuxKit, Services use the userspace mode, and the kernel drops packets', async (t) => {
  const { cases, stderr } = await runWith(t, 'LinuxKit', ['--only=slow.backend,unreachable.backend']);
  t.match(stderr, 'kube-proxy runs in userspace mode');
  t.notMatch(stderr, 'only connections through Services');
  t.strictSame(
    cases.map(({ faults }) => Boolean(faults[0]?.hits)),
    [true, true],
  );
});
