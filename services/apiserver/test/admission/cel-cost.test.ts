// Tests the limits on the estimated and actual cost of CEL expressions.

import type { Schema } from '@kubelab/api';
import { CelEnvironment, CompileError, EvaluationError, types } from '@kubelab/api/cel';
import t from 'tap';
import { compileRules } from '../../src/crd/cel/rules.js';
import { errorText, integerSchema, rulePath, stringSchema } from './cel-support.js';

t.test('evaluation stops when an expression exceeds the cost limit', async (t) => {
  const l = Array.from({ length: 3000 }, (_, index) => index);
  const costLimitError =
    /^spec: Invalid value: "object": 'operation cancelled: actual cost limit exceeded': no further validation rules will be run due to call cost exceeds limit for rule: /;
  for (const rule of [
    'self.l.all(x, self.l.all(y, self.l.all(z, x + y + z >= 0)))',
    'self.l.exists(x, self.l.exists(y, self.l.exists(z, x + y + z < 0)))',
    'cel.bind(q, self.l, q.map(x, q.map(y, q.map(z, x + y + z))).size() > 0)',
    'self.l.filter(x, self.l.exists_one(y, self.l.all(z, z >= 0 && x == y))).size() >= 0',
    'self.l.all(x, self.s.replace("a", "b") != "")',
  ])
    t.match(errorText(rule, { l, s: 'a'.repeat(3000) }), costLimitError, rule);
  const explodingRule = `${'self.s'}${'.replace("a", self.s)'.repeat(12)} != ""`;
  t.match(
    errorText(explodingRule, { s: 'a'.repeat(100) }),
    /evaluating rule|cost limit/,
    'the growth of strings is limited',
  );
});

t.test('all rules of an object share one cost limit', async (t) => {
  const itemSchema: Schema = {
    type: 'object',
    properties: { l: { type: 'array', items: integerSchema } },
    'x-kubernetes-validations': [{ rule: 'self.l.all(x, self.l.all(y, x + y >= 0))' }],
  };
  const compiledRules = compileRules(
    { type: 'object', properties: { all: { type: 'array', items: itemSchema } } },
    'schema',
  );
  const l = Array.from({ length: 300 }, (_, index) => index);
  const errors = compiledRules.validate({ all: Array.from({ length: 100 }, () => ({ l })) }, undefined);
  t.equal(errors.length, 1);
  t.match(errors[0]?.message, /running out of cost budget/);
});

t.test('rules whose estimated cost exceeds the budget are rejected', async (t) => {
  const costErrorsOf = (listSchema: Schema, rule: string) => {
    const spec: Schema = {
      type: 'object',
      properties: { l: { type: 'array', ...listSchema } },
      'x-kubernetes-validations': [{ rule }],
    };
    const { errors, costErrors } = compileRules({ type: 'object', properties: { spec } }, 'schema');
    t.strictSame(errors, []);
    return costErrors.map(({ field, message }) => `${field}: ${message}`);
  };
  const advice =
    '(try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)';
  const nestedExpression = 'self.l.all(x, self.l.all(y, x == y))';
  t.strictSame(costErrorsOf({ items: stringSchema }, nestedExpression), [
    `${rulePath}.rule: Forbidden: estimated rule cost exceeds budget by factor of more than 100x ${advice}`,
    `${rulePath}.rule: Forbidden: contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema`,
    `schema: Forbidden: x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema exceeds budget by factor of more than 100x ${advice}`,
  ]);
  t.strictSame(
    costErrorsOf({ items: { ...stringSchema, maxLength: 10 }, maxItems: 100 }, nestedExpression),
    [],
  );
  const intOrStringList = { items: { 'x-kubernetes-int-or-string': true }, maxItems: 10 };
  t.strictSame(costErrorsOf(intOrStringList, "self.l.all(x, type(x) == string ? x == '100%' : x == 1)"), []);
  for (const parserName of ['quantity', 'ip', 'cidr'])
    t.strictSame(
      costErrorsOf(
        { items: stringSchema, maxItems: 2 },
        `${parserName}(self.l[0]) == ${parserName}(self.l[1])`,
      ),
      [],
      parserName,
    );
  t.strictSame(
    costErrorsOf({ items: integerSchema }, 'self.l.all(x, x > 0)'),
    [],
    'a simple loop over a list without maxItems is accepted',
  );
  // Istio's ServiceEntry has such a rule. Kubernetes assumes that the elements of a computed list are short.
  const computedListRule = '(has(self.l) ? self.l : []).exists(x, x.contains("/"))';
  t.strictSame(
    costErrorsOf({ items: { ...stringSchema, maxLength: 64 }, maxItems: 256 }, computedListRule),
    [],
  );
  t.match(costErrorsOf({ items: stringSchema, maxItems: 256 }, 'self.l.exists(x, x.contains("/"))'), [
    /exceeds budget/,
  ]);
  const itemSchema: Schema = { ...stringSchema, maxLength: 100 };
  t.match(costErrorsOf({ items: itemSchema, maxItems: 1000 }, nestedExpression), [
    / exceeds budget by factor of [\d.]+x /,
  ]);
});

t.test('exponentially growing expressions and long strings use bounded time and memory', async (t) => {
  const environment = new CelEnvironment({ variables: { x: types.string } });
  const evaluate = (expression: string, x = '') =>
    environment.compile(expression).evaluate((name) => (name === 'x' ? x : undefined), { limit: 1_000_000 });
  /** Binds a0 to a short list, and each further variable to a value that contains the previous one twice. */
  const doublingExpression = (grow: (before: string) => string, result: string) => {
    const bindPrefixes = Array.from(
      { length: 40 },
      (_, index) => `cel.bind(a${index + 1}, ${grow(`a${index}`)}, `,
    );
    return `cel.bind(a0, [1, 1], ${bindPrefixes.join('')}${result}${')'.repeat(41)}`;
  };
  const before = process.cpuUsage();
  t.equal(evaluate(`optional.of(1)${'.optMap(v, v + 1)'.repeat(12)}.value()`), 13n);
  t.throws(
    () => evaluate(doublingExpression((operand) => `${operand} + ${operand}`, 'size(a40)')),
    /cost limit exceeded/,
  );
  const nestedExpression = doublingExpression(
    (operand) => `[dyn(${operand}), dyn(${operand})]`,
    "'%s'.format([a40])",
  );
  t.throws(() => evaluate(nestedExpression), /values with more than 5000000 parts/);
  t.throws(() => environment.compile(`1${' + 1'.repeat(20_000)}`), CompileError);
  const longLength = 200_000;
  t.throws(() => evaluate('duration(x)', `${'1'.repeat(longLength)}x`), EvaluationError);
  t.equal(evaluate('size(x.trim())', ` a${' '.repeat(longLength)}b\n`), BigInt(longLength + 2));
  t.equal(
    evaluate("size(url(x).getQuery()['a'])", `http://a/?${'a&'.repeat(longLength)}`),
    BigInt(longLength),
  );
  const { user, system } = process.cpuUsage(before);
  t.ok(user + system < 15_000_000, `${user + system} µs`);
});
