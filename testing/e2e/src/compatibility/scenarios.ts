import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { type Facts, fixturesFolder, importFrom, jsonFacts } from './facts.js';

/**
 * Describes how a built checkout parses each scenario example in syntax.yaml, including the defaults. The
 * result consists of facts, short statements such as `.path = value`, which compatibility tests compare with
 * earlier releases.
 */
export async function collectScenarioFacts(checkout: string): Promise<Facts> {
  // Up to release 0.16.3, failover tests are a part of the CLI's workspace.
  const failoverFolder = existsSync(join(checkout, 'failover/package.json'))
    ? 'failover/dist/src'
    : 'cli/dist/src/features/failover';
  const { readFailoverTest } = await importFrom(checkout, `${failoverFolder}/file/read.js`);
  const { createRealWorld } = await importFrom(checkout, 'packages/world/dist/src/index.js');
  const { disk } = createRealWorld({ host: 'test' });
  const path = join(fixturesFolder, 'syntax.yaml');
  const parseExample = (example: object) => readFailoverTest(disk, { path, text: stringify(example) });
  const { tests, steps }: Record<'tests' | 'steps', object[]> = parse(readFileSync(path, 'utf8'));
  const schema = JSON.parse(readFileSync(join(checkout, 'examples/failover/scenario.schema.json'), 'utf8'));
  const facts: Facts = { 'scenario fields': schemaFacts(schema, '') };
  for (const example of tests) {
    const { cases, client, objects, ...test } = await parseExample(example);
    const [container] = client.template.spec.containers;
    // The built-in probe client receives its settings as JSON in its first argument.
    const program = container.image === 'kubelab/probe' ? JSON.parse(container.args[0]) : container;
    const exampleFacts = valueFacts({
      ...test,
      objects: objects.length,
      client: { ...client, template: program },
    });
    for (const { name, limits, durationMs, target } of cases) {
      // Record all limit names as one fact, so that adding a default limit counts as a breaking change: it
      // could fail a user's passing test.
      const limited = Object.keys(limits).sort().join();
      exampleFacts.push(...valueFacts({ [name]: { limited, limits, durationMs, target } }));
    }
    facts[`test ${JSON.stringify(example)}`] = exampleFacts;
  }
  const parsedSteps = (await parseExample({ steps })).cases[0].scenario.steps;
  for (const [index, step] of steps.entries())
    facts[`step ${JSON.stringify(step)}`] = valueFacts(parsedSteps[index]);
  return facts;
}

function valueFacts(value: object): string[] {
  const ignoredPaths = /\.(text|line|column)$|\.kind\.(?!kind$)|\.objects\[\].*\.spec/;
  return jsonFacts([value], { exactValuePaths: /./, ignoredPaths }).filter((fact) => fact.includes(' = '));
}

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly enum?: readonly unknown[];
}

function schemaFacts(
  { properties = {}, items, anyOf = [], enum: choices = [] }: Schema,
  path: string,
): string[] {
  return [
    ...choices.map((choice) => `${path} accepts ${choice}`),
    ...anyOf.flatMap((variant) => schemaFacts(variant, path)),
    ...(items === undefined ? [] : schemaFacts(items, `${path}[]`)),
    ...Object.entries(properties).flatMap(([name, field]) => [
      `${path}.${name}`,
      ...schemaFacts(field, `${path}.${name}`),
    ]),
  ];
}
