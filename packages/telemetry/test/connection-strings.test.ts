import t, { type Test } from 'tap';
import { hiddenValue, redactOutput } from '../src/redaction/index.js';
import { blockEncoders, escapingEncoders } from './encoders.js';

const redact = (text: string, ...secretValues: string[]) =>
  redactOutput(text, { pod: {}, secretValues }).replaceAll(hiddenValue, '*');

/** Each example has a Secret value, and a program's output with «» around the parts that must be masked. */
function assertRedacted(t: Test, examples: readonly (readonly [string, string])[]): void {
  for (const [secret, output] of examples)
    t.equal(redact(output.replace(/[«»]/g, ''), secret), output.replace(/«.*?»/g, '*'), secret);
}

t.test('errors keep the address of a dependency', async (t) => {
  const secrets = ['postgresql://postgres:example@postgres:5432/postgres', 'redis://redis:6379/0'];
  for (const line of [
    'connection to server at "postgres" (10.96.0.7), port 5432 failed: Connection refused',
    'redis.exceptions.ConnectionError: Error connecting to redis:6379. Connection refused.',
  ])
    t.equal(redact(line, ...secrets), line);
});

t.test('the address is found in URLs and DSNs', async (t) => {
  assertRedacted(t, [
    ['postgres://shop:hunter2@shop-db:5432/orders\n', 'postgres://«shop:hunter2»@shop-db:5432/«orders»'],
    ['postgres://postgres@postgres', 'lookup postgres'],
    ['rediss://:hunter2@[fd00::12]:6380', '«hunter2» at [fd00::12]:6380'],
    ['mongodb://a:hunter2@mongo-0:27017,mongo-1:27017/', '«hunter2» at mongo-1:27017'],
    ['jdbc:mysql://orders:3306/a?password=hunter2', '«hunter2» at orders:3306'],
    ['app:hunter2@tcp(orders:3306)/a', '«hunter2» at orders:3306'],
    ["host=orders port=5432 password='hunter 2'", '«hunter 2» at orders:5432'],
    ['Server=tcp:orders,1433;User Id=a;Password=hunter2;', '«hunter2» at orders:1433'],
    ['http://search.shop.svc:9200/?sig=Zk3pTr9x', '«Zk3pTr9x» at search.shop.svc:9200'],
  ]);
});

t.test('a credential that equals a part of the address is masked', async (t) => {
  assertRedacted(t, [
    ['postgres://app:postgres@postgres:5432', 'at "«postgres»", port 5432'],
    ['redis://:6379@cache:6379', 'at cache:«6379»'],
    ['redis://:c%61che@cache:6379', 'at «cache»:6379'],
    ['redis://:cache.7@cache:6379', 'tried «cache.7»'],
    ['redis://cache:6379?password=cache', 'at «cache»:6379'],
    ['nats://queue@queue:4222', 'at «queue»:4222'],
    ['nats://queue:@queue:4222', 'at «queue»:4222'],
    ["host=orders port=5432 password='orders'", 'at «orders»:5432'],
  ]);
  t.equal(redact('at cache:6379', 'redis://cache:6379', 'cache'), 'at *:6379');
  t.equal(redact('at cache:6379', 'redis://cache:6379', 'amqp://a:cache@queue'), 'at *:6379');
});

t.test('a token is masked in any part of a value, and in any encoding', async (t) => {
  const token = 'zk3ptr9xlm';
  for (const secret of [
    `http://hooks/services/${token}`,
    `http://hooks/#${token}`,
    `http://hooks/?${token}`,
    `http://${token}@git/a`,
    `http://${token}:x-oauth-basic@git/a`,
    `https://${token}.tunnel.example.com`,
    `slack://${token}/channel`,
    `postgres://app:a@${token}/b@db`,
    `postgres://app:a@${token}@db`,
    `redis://cache?password=a@${token}`,
    `redis://cache,password=a@${token}`,
    `sqlserver://db;password=a@${token}`,
    `password='a host=${token} b=c'`,
    `host=db password=a;host=${token}`,
    `Password={a;Server=${token};b=c}`,
  ]) {
    t.notMatch(redact(secret, secret), token, secret);
    const encoders = [...Object.values(escapingEncoders), ...Object.values(blockEncoders)];
    t.strictSame([...new Set(encoders.map((encode) => redact(encode(token), secret)))], ['*'], secret);
  }
});
