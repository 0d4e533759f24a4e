// usage: node scripts/derive-value-fields.mjs
// Reads the generated tables of the OpenAPI document and of the protobuf messages, and lists the
// optional fields that are no pointers in Kubernetes' Go types: packages/api/src/generated/value-fields.ts.
// An empty string, zero or false in such a field means the same as no value. Run it after
// import-openapi.mjs or import-protobuf.mjs.
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { schema } from '../packages/api/dist/src/generated/schema.js';
import { messages } from '../services/apiserver/dist/src/protobuf/generated/messages.js';

const out = join(
  dirname(dirname(fileURLToPath(import.meta.url))),
  'packages/api/src/generated/value-fields.ts',
);
const values = new Set(['string', 'bool', 'int32', 'int64', 'float64', '[]byte', 'IntOrString']);

/** Fields without `omitempty`. Kubernetes writes them even if they are zero. */
const written = {
  'io.k8s.api.core.v1.Event': ['reportingComponent', 'reportingInstance'],
  'io.k8s.api.scheduling.v1.PriorityClass': ['value'],
};

/** `core/v1.ServicePort` for `io.k8s.api.core.v1.ServicePort`. */
const messageName = (type) => type.split('.').slice(-3).join('.').replace('.', '/');

/** Names of the message's fields with a value, including those of embedded messages. */
function valueFields(name) {
  const scope = name.slice(0, name.lastIndexOf('.'));
  return (messages[name] ?? '').split(' ').flatMap((entry) => {
    const [, field = '', type = ''] = /^\d+([^:]+):(.+)$/.exec(entry) ?? [];
    if (field !== '^') return values.has(type) ? [field] : [];
    const found = [scope, 'meta/v1', 'core/v1'].find(
      (candidate) => messages[`${candidate}.${type}`] !== undefined,
    );
    return found === undefined ? [] : valueFields(`${found}.${type}`);
  });
}

const rows = Object.entries(schema).flatMap(([type, text]) => {
  if (/(Status|List)$/.test(type)) return [];
  const known = new Set(valueFields(messageName(type)));
  const optional = text
    .split(';')
    .filter((field) => !field.split(' ').includes('required'))
    .map((field) => field.split(' ')[0])
    .filter((field) => known.has(field) && field !== 'apiVersion' && field !== 'kind')
    .filter((field) => !written[type]?.includes(field));
  return optional.length === 0 ? [] : [`  '${type}':\n    '${optional.join(' ')}',\n`];
});
const header =
  '// Made by scripts/derive-value-fields.mjs. Not to be edited.\n' +
  "// Optional fields that are no pointers in Kubernetes' Go types: '', 0 and false are no values there.\n";
writeFileSync(
  out,
  `${header}export const valueFields: Readonly<Record<string, string>> = {\n${rows.join('')}};\n`,
);
console.log(`${rows.length} types`);
