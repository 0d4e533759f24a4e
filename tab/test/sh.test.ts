import { spawnSync } from 'node:child_process';
import { Simulation } from '@kubelab/world';
import t from 'tap';
import { SimulatedPods } from '../src/pods/index.js';
import { commonPrograms } from '../src/pods/programs/index.js';
import type { System } from '../src/pods/system/contract.js';
import { Files } from '../src/pods/system/files.js';
import { Pipe } from '../src/pods/system/pipe.js';
import { runProgram } from '../src/pods/system/task.js';

async function simulated(script: string) {
  const simulation = new Simulation({ seed: 1 });
  const world = simulation.world('test');
  const system: System = {
    world,
    files: new Files(new Map()),
    client: new SimulatedPods(simulation, { dnsIp: '10.96.0.10' }).outsideClient(world),
    programs: new Map(Object.entries(commonPrograms)),
    tasks: new Set(),
    adviceIfMissing: '',
  };
  const printed = { stdout: '', stderr: '' };
  const writer = (stream: keyof typeof printed) => (text: string) => {
    printed[stream] += text;
  };
  const streams = { stdin: Pipe.of(''), stdout: writer('stdout'), stderr: writer('stderr') };
  const running = runProgram({ system, env: new Map(), signal: new AbortController().signal, ...streams }, [
    'sh',
    '-c',
    script,
  ]);
  await simulation.run({ untilMs: 60_000 });
  return { status: await running, ...printed };
}

const scripts = [
  `echo 'a  b' "c  'd'" e\\ f "" x#y # comment`,
  `a='1  2'; printf '<%s>' $a "$a" x$a"y" $none "$none" \${none:-"z"} "\${a}b"`,
  'echo "$(echo "a  $(echo b)")" `echo c`; x=$(exit 3); echo $?',
  'false && echo a || echo b; ! true; echo $?; (exit 4); echo $?; exit 5; echo never',
  'i=0; while [ $i -lt 5 ]; do i=$((i + 1)); [ $i = 2 ] && continue; [ $i = 4 ] && break; echo $i; done',
  'for n in 1 2 3\ndo\n if [ $n = 1 ]; then echo a; elif test $n -eq 2; then echo b; else echo done; fi\ndone',
  'echo $(( (1 + 2) * -3 - 7 / 2 % 2 ))',
  'a=1; cat <<END | grep -v skip\n"$a" \\$a\nskip\nEND\ncat <<\'END\'\n$a\nEND',
  'mkdir -p d; echo a > d/f; echo b >> d/f; cp d/f d/g; cd d; mv g h; ls; wc -l < h; rm f; test -f f',
  '{ echo out; echo err >&2; } 2>&1 >/dev/null | wc -c',
  'set -e; false || true; if false; then :; fi; { false && true; } >/dev/null; echo a; false; echo b',
  'A=1 sh -c \'echo $A $0 $1 $#\' x y; echo "[$A]"',
  'sh -c \'printf "<%s>" "$@"\' sh "a b" c',
  'while true; do echo y; done | head -2',
  "printf 'b\\na\\nb\\n' | sort | uniq -c; seq 12 | tail -n 3 | sort -rn; echo a:b:c | cut -d: -f1,3",
  "seq 20 | grep -A1 -B1 '^7'; seq 12 | grep -c '1\\|2'; echo aXb | grep -oiE 'x.|q'; echo a | grep b",
  'seq 2 | while read n; do echo "<$n>"; done; printf grün | base64 | base64 -d',
  'echo {.items[0].a} a\\\nb; echo job & wait',
  'constructor',
  'echo "open',
  'if true; then echo a',
  'echo a | | cat',
];

t.test("scripts have the output and the exit code that this machine's sh gives", async (t) => {
  const cwd = t.testdir();
  for (const script of scripts) {
    const { stdout, status } = spawnSync('/bin/sh', ['-c', script], {
      cwd,
      encoding: 'utf8',
      env: { PATH: process.env.PATH },
    });
    t.hasStrict(await simulated(script), { stdout, status }, JSON.stringify(script));
  }
});

t.test('scripts beyond the limits end with a message', async (t) => {
  const cases = [
    [`echo ${'$('.repeat(100)}`, /nested at most 32 deep/],
    ['a=x; while true; do a=$a$a; done', /at most 1048576 characters/],
    ['echo "sh self" > self; sh self', /64 programs are running/],
    ['a=x; for i in $(seq 19); do a=$a$a; done; for i in $(seq 20); do echo $a > $i; done', /No space left/],
    ['seq 1000000000', /at most 10000 numbers/],
    ['ls -Z', /lacks -Z; it has -l/],
    ['curl https://web', /neither HTTPS/],
  ] as const;
  for (const [script, stderr] of cases) t.match(await simulated(script), { stderr });
});

t.test('an endless loop lets time pass, and can be killed', async (t) => {
  t.hasStrict(await simulated('timeout 2 sh -c "while :; do :; done"'), { status: 143, stderr: '' });
});
