import { createSimulation } from '@kubelab/world';
import t, { type Test } from 'tap';
import { createOutputRedactor, hiddenValue } from '../src/redaction/index.js';
import { blockEncoders, characterEncoders, type Encoder, escapingEncoders } from './encoders.js';

const seedCount = Number(process.env.KUBELAB_REDACTION_SEEDS ?? 25);
/** The characters of generated passwords, including sequences that already look escaped. */
const alphabet = [...'abcnuxKQZ0123789 \t!"#$%&\'()*+,-./:;<=>?@[\\]^_`{|}~äß€密😀', '%41', '\\n', '&lt;'];
const createRedactor = (...secretValues: string[]) => createOutputRedactor({ pod: {}, secretValues });

type Choose = <T>(items: readonly T[]) => T;

/** Each printed form of a generated password must disappear completely, and the text around it must stay. */
function assertMasked(
  t: Test,
  encodePassword: (password: string, choose: Choose) => readonly string[],
): void {
  const failures: object[] = [];
  for (let seed = 1; seed <= seedCount; seed += 1) {
    const { random } = createSimulation({ seed });
    const choose: Choose = (items) => items[random.int(items.length)] as (typeof items)[number];
    const characters = Array.from({ length: 4 + random.int(28) }, () => choose(alphabet));
    const password = characters.join('').replace(/^\s|\s$/g, '!');
    const redact = createRedactor(password);
    for (const printed of encodePassword(password, choose)) {
      const result = redact(`login «${printed}\u00a0»`);
      if (result !== `login «${hiddenValue}\u00a0»`) failures.push({ seed, password, printed, result });
    }
  }
  t.strictSame(failures.slice(0, 5), []);
}

const allEscapingEncoders = Object.values(escapingEncoders);
const allBlockEncoders = Object.values(blockEncoders);

t.test('a password is masked after the encoders of common languages', async (t) => {
  assertMasked(t, (password) => [
    password,
    ...[...allEscapingEncoders, ...allBlockEncoders].map((encode) => encode(password)),
  ]);
});

t.test('a password is masked in any mix of escaped and literal characters', async (t) => {
  assertMasked(t, (password, choose) => [
    Array.from(password, (character) => choose(characterEncoders)(character)).join(''),
  ]);
});

t.test('a password is masked inside nested encodings', async (t) => {
  const outerEncoders: Encoder[] = [encodeURIComponent, (text) => JSON.stringify(text).slice(1, -1)];
  assertMasked(t, (password, choose) => [
    choose(outerEncoders)(choose(outerEncoders)(choose(allEscapingEncoders)(password))),
    choose(outerEncoders)(choose(allBlockEncoders)(choose(allEscapingEncoders)(password))),
  ]);
});

t.test('a password is masked at any alignment in base64', async (t) => {
  assertMasked(t, (password, choose) =>
    ['app:', 'shop:', 'admin:'].map((user) =>
      choose(allBlockEncoders)(`${user}${password}@db`).slice(choose([0, 1, 2, 3])),
    ),
  );
});

t.test('a truncated password is masked', async (t) => {
  assertMasked(t, (password, choose) => {
    const characters = [...password];
    const length = choose([4, 5, 7, 9]);
    const middleCharacters = characters.length > 10 ? characters.slice(2, 10) : characters;
    return [characters.slice(0, length), characters.slice(-length), middleCharacters].map((part) =>
      choose([...allEscapingEncoders, ...allBlockEncoders])(part.join('')),
    );
  });
});

t.test('a password is masked in a list of bytes, as Go, Java and Node.js print it', async (t) => {
  assertMasked(t, (password) => {
    const bytes = Buffer.from(password);
    return [bytes.join(' '), Int8Array.from(bytes).join(', '), bytes.join(',')];
  });
});

t.test('credentials that overlap or contain each other are masked completely', async (t) => {
  // Each case has the known secrets, the program's output, and the expected result with "*" for each mask.
  const examples = [
    [['orchard2#x!Kq7$z'], 'postgres://app:orchard2%23x!Kq7%24z@db/shop', 'postgres://app:*@db/shop'],
    [['abc#12', '12$xyz', 'c#1'], 'got abc%2312%24xyz.', 'got *.'],
    [['app'], 'postgres://app:unlisted@db', 'postgres://*:*@db'],
    [['password', 'un'], 'password=unlisted', '*=*'],
    [['two words'], '--password two words', '--password *'],
    [['postgres://app:p%40s%2F@db'], 'tried p@s/ twice', 'tried * twice'],
    [['{"pw":"a,b\\u00e4"}'], 'tried a,bä twice', 'tried * twice'],
    [['grün!'], 'got gr&uuml;n&excl;', 'got *'],
    [['a$b  c'], 'got a$$b \x1b[1mc', 'got *'],
    [['Wq7@Zk3pT/9xLm'], 'lookup Zk3pT: no such host', 'lookup *: no such host'],
    [['Wq7@Zk3pTr9xLm#1'], 'getaddrinfo ENOTFOUND zk3ptr9xlm', 'getaddrinfo ENOTFOUND *'],
    [['app:s3/c,r@tcp(db)/shop'], 'tried s3/c,r twice', 'tried * twice'],
    [['q7'], `got ${btoa('q7')}`, 'got *'],
    [['production', 'postgres', ''], 'connection postponed', 'connection postponed'],
  ] as const;
  for (const [secrets, text, expected] of examples)
    t.equal(createRedactor(...secrets)(text), expected.replaceAll('*', hiddenValue), text);
});

t.test(
  'repetitive text is searched within the step limit, and text beyond the limit is hidden',
  async (t) => {
    for (const piece of ['a', '\\', '%25'])
      t.equal(createRedactor(piece.repeat(50))(`login ${piece.repeat(2_000)}`), `login ${hiddenValue}`);
    const ambiguousSecret = Array.from({ length: 999 }, (_, index) => index.toString(4))
      .join('')
      .replace(/\d/g, (digit) => '\'"`^'.charAt(Number(digit)));
    t.equal(createRedactor(ambiguousSecret)(`login ${ambiguousSecret.slice(-200)}`), hiddenValue);
  },
);

t.test('the ports and plain settings of a configuration file stay readable', async (t) => {
  const redact = createRedactor(
    [
      '[database]\nDB_TYPE = postgres\nHOST = db:5432\nPASSWD = 4711\nPIN = 9876',
      '[server]\nHTTP_PORT = 3000\nAPP_DATA_PATH = /data/forge\nOFFLINE = true',
      '[cache]\nADAPTER = memory\nHOST = redis://:hunter22@cache:6379/0\nSECRET_TYPE = walrus',
      '[users]\nhost = swordfish',
    ].join('\n'),
  );
  const line = 'postgres 10.0.0.1:5432, 10.0.0.2:6379 and :3000 in /data/forge, memory true';
  t.equal(redact(line), line);
  for (const secret of ['4711', '9876', 'hunter22', 'walrus', 'swordfish'])
    t.equal(redact(`got «${secret}»`), `got «${hiddenValue}»`);
  t.equal(createRedactor('5432')('got 5432'), `got ${hiddenValue}`, 'a whole value may be a PIN');
});
