// `npm run import -- CLONES KUBE-APISERVER`: writes the tables of Kubernetes' API from the inputs that
// inputs.json pins (docs/reference/versions.md). Only names, field numbers and types are extracted. No
// documentation text is copied.
import { createHash } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../prepare.mjs';
import { buildGoNameTables } from './go-names.mjs';
import { readStructs } from './go-reflection.mjs';
import { hasCommit, readSources, shortName } from './go-sources.mjs';
import { generateInterfaces } from './interfaces.mjs';
import { buildMessageRows } from './protobuf.mjs';
import { resourcesOf } from './resources.mjs';
import { buildSchema, formatField, mergeVersions, sortedFields } from './schema.mjs';

const [clonesFolder, apiserverPath] = process.argv.slice(2);
const inputs = JSON.parse(readFileSync(new URL('inputs.json', import.meta.url), 'utf8'));
const sha256 = (data) => createHash('sha256').update(data).digest('hex');

function fail(message) {
  console.error(message);
  process.exit(2);
}

/**
 * Writes a generated file. packages/api/test/versions.test.ts verifies the checksum in the file's first line.
 */
function writeGenerated(path, text) {
  const checksum = sha256(JSON.stringify(inputs) + text).slice(0, 16);
  writeFileSync(
    join(root, path),
    `// Made by \`npm run import\`. Not to be edited. Checksum: ${checksum}\n${text}`,
  );
}

function tableSource(name, rows) {
  const lines = rows.map(([key, text]) => `  '${key}':\n    '${text}',\n`);
  return `export const ${name}: Readonly<Record<string, string>> = {\n${lines.join('')}};\n`;
}

/** Returns the table row that says how Go serializes the unset fields of a type, if the type needs one. */
function unsetFieldsRow([type, fields]) {
  const markedFields = fields.filter(({ unset }) => unset).map(({ unset, name }) => unset + name);
  return type.endsWith('List') || markedFields.length === 0 ? [] : [[type, markedFields.join(' ')]];
}

/**
 * Prints the kinds and fields that exist in `version` but not in `otherVersion`, with their feature gates.
 */
function printDifference(label, version, otherVersion) {
  for (const { type } of resourcesOf(version.sources))
    if (!otherVersion.schema.has(type)) console.log(`${label}: the kind ${shortName(type)}`);
  for (const [type, fields] of version.schema)
    for (const { name, gates } of fields)
      if (otherVersion.schema.get(type)?.every((field) => field.name !== name))
        console.log(`${label}: ${shortName(type)}.${name} ${gates.join(' ')}`);
}

if (apiserverPath === undefined)
  fail('usage: npm run import -- CLONES KUBE-APISERVER (see scripts/import/README.md)');
if (!statSync(apiserverPath, { throwIfNoEntry: false })?.isFile())
  fail(`${apiserverPath} is no file; name the program ${inputs.program.name}`);
const apiserverBinary = readFileSync(apiserverPath);
if (sha256(apiserverBinary) !== inputs.program.sha256)
  fail(`${apiserverPath} is not ${inputs.program.name}: its SHA-256 is ${sha256(apiserverBinary)}`);

const versions = Object.entries(inputs.commits).map(([name, commits]) => {
  for (const [repository, commit] of Object.entries(commits))
    if (!hasCommit(join(clonesFolder, repository), commit))
      fail(
        `${join(clonesFolder, repository)} lacks ${commit} of ${name}; clone or fetch kubernetes/${repository}`,
      );
  const sources = readSources(clonesFolder, commits);
  return { minor: Number(name.split('.')[1]), sources, schema: buildSchema(sources) };
});
const [previousVersion, newestVersion] = versions.slice(-2);
const schema = mergeVersions(versions);
const resources = resourcesOf(newestVersion.sources).sort((a, b) => (a.row < b.row ? -1 : 1));
const goNames = buildGoNameTables(schema, readStructs(apiserverBinary));
const schemaRows = [...schema].map(([type, fields]) => [
  type,
  sortedFields(fields).map(formatField).join(';'),
]);
const lateKinds = resources.filter(({ type }) => !versions[0].schema.has(type));
const generatedSources = {
  minors: `export const oldestMinor = ${versions[0].minor};
export const newestMinor = ${newestVersion.minor};
/** The oldest version lacks these kinds, so each needs a row in features.ts. */
export const lateKinds: readonly string[] = [
${lateKinds.map(({ type }) => `  '${shortName(type)}',\n`).join('')}];\n`,
  schema: tableSource('schema', schemaRows),
  resources: `export const resources: readonly string[] = [
${resources.map(({ row }) => `  '${row}',\n`).join('')}];\n`,
  types: generateInterfaces(schema, resources),
  'go-fields': `// Unset fields in Go's JSON: \`-omitted\` also if zero, \`+written\` as a zero value, \`?null\`.
${tableSource('goFields', [...schema].flatMap(unsetFieldsRow))}`,
  'go-names': `${tableSource('namedGoTypes', goNames.named)}
// \`GoName=jsonName\` after the zero value: ? null, " text, 0 number, ! false, + struct, - omitted.
${tableSource('internalGoFields', goNames.internal)}`,
};
for (const [name, text] of Object.entries(generatedSources))
  writeGenerated(`packages/api/src/generated/${name}.ts`, text);
writeGenerated(
  'services/apiserver/src/protobuf/generated/messages.ts',
  `// \`1name:string 2^:Embedded 3list:[]T 4map:{T} 5pointer:*T\`
${tableSource('messages', buildMessageRows(newestVersion.sources, schema))}`,
);
printDifference(`new in 1.${newestVersion.minor}`, newestVersion, previousVersion);
printDifference(`gone in 1.${newestVersion.minor}`, previousVersion, newestVersion);
