// usage: node scripts/import-go-fields.mjs KUBE-APISERVER
// Writes packages/api/src/generated/go-fields.ts: how Go's JSON treats each field that is not set. OpenAPI
// does not say which fields are pointers or have `omitempty`, so this reads the reflection data of the
// program. Run it after import-openapi.mjs.
import { writeFileSync } from 'node:fs';
import { schema } from '../packages/api/dist/src/generated/schema.js';
import { goKinds, kindOf, structFields, structs } from './go-reflection.mjs';

function fieldsOf(struct) {
  return structFields(struct).flatMap(({ json, type }) => {
    if (json === undefined) return [];
    const [name, ...options] = json;
    if (name === '') return fieldsOf(type);
    const mark = markOf(kindOf(type), options);
    return mark === undefined ? [] : [`${mark}${name}`];
  });
}

function markOf(kind, options) {
  if (options.includes('omitzero')) return undefined;
  if (kind === goKinds.struct) return '+';
  const isNullable = [goKinds.map, goKinds.pointer, goKinds.slice].includes(kind);
  if (options.includes('omitempty'))
    return kind === goKinds.pointer || kind === goKinds.map ? undefined : '-';
  return isNullable ? '?' : '+';
}

const rows = Object.entries(schema).flatMap(([name, text]) => {
  const struct = structs.get(name) ?? structs.get(name.replace('.v1.', '.v1beta1.'));
  if (struct === undefined || name.endsWith('List')) return [];
  const isOptionalList = (field) => field.startsWith('-') && `;${text}`.includes(`;${field.slice(1)} []`);
  const fields = fieldsOf(struct).filter((field) => !isOptionalList(field));
  return fields.length === 0 ? [] : [`  '${name}':\n    '${fields.join(' ')}',\n`];
});
writeFileSync(
  new URL('../packages/api/src/generated/go-fields.ts', import.meta.url),
  `// Made by scripts/import-go-fields.mjs. Not to be edited.
// Fields that are not set, in Go's JSON: \`-omitted\` also if zero, \`+written\` as a zero value, \`?null\`.
export const goFields: Readonly<Record<string, string>> = {\n${rows.join('')}};\n`,
);
console.log(`${rows.length} types`);
