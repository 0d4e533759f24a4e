// usage: node scripts/import-go-names.mjs KUBE-APISERVER
// Writes packages/api/src/generated/go-names.ts: the names of Go types and fields that Kubernetes' error
// messages contain. Run it after import-openapi.mjs.
import { writeFileSync } from 'node:fs';
import { schema } from '../packages/api/dist/src/generated/schema.js';
import { goKinds, kindOf, nameOf, structFields, structs } from './go-reflection.mjs';

const shortName = (name) => name.split('.').slice(-3).join('.');

/** Flattens embedded structs, as Go's JSON encoder does. */
function flatFields(struct) {
  return structFields(struct).flatMap((field) =>
    field.isEmbedded && !field.json?.[0] && field.name !== 'ObjectMeta' ? flatFields(field.type) : [field],
  );
}

/** Returns `field=type` for the fields whose type is a named text or map, or a list of such. */
function namedTypes(name) {
  return flatFields(structs.get(name))
    .filter(({ json, type }) => json && /\./.test(nameOf(type)))
    .filter(({ json }) => new RegExp(`;${json[0]} (\\{\\}|(\\[\\])?string)`).test(`;${schema[name]}`))
    .map(({ json, type }) => `${json[0]}=${nameOf(type)}`);
}

const zeroMarks = { [goKinds.bool]: '!', [goKinds.string]: '"', [goKinds.struct]: '+' };
const nullable = [goKinds.interface, goKinds.map, goKinds.pointer, goKinds.slice];

/** Returns the fields of the internal struct that belongs to a type. */
function internalFields(name) {
  const internal = structs.get(name.replace(/^io\.k8s\.api\.(\w+)\.v\d\./, 'io.k8s.kubernetes.pkg.apis.$1.'));
  if (internal === undefined) return [];
  const jsonNames = new Map(flatFields(structs.get(name)).map((field) => [field.name, field.json?.[0]]));
  return flatFields(internal).map(({ name: goName, json, type }) => {
    const printed = json?.[0] || goName;
    const source = jsonNames.get(goName) ?? printed;
    const zero = zeroMarks[kindOf(type)] ?? (nullable.includes(kindOf(type)) ? '?' : '0');
    const isPlain = source.slice(1) === printed.slice(1);
    return `${json?.includes('omitempty') ? '-' : zero}${printed}${isPlain ? '' : `=${source}`}`;
  });
}

/** Kubernetes' error messages print these types and the types nested in them. */
const printed = new Set(
  `apps.v1.DeploymentStrategy apps.v1.DaemonSetUpdateStrategy apps.v1.StatefulSetUpdateStrategy batch.v1.JobSpec
  core.v1.PersistentVolumeSource core.v1.EventSource core.v1.Taint core.v1.NodeAddress core.v1.PodIP core.v1.HostIP
  core.v1.ScopeSelector core.v1.ServicePort batch.v1.UncountedTerminatedPods policy.v1.PodDisruptionBudgetSpec
  networking.v1.ParentReference networking.v1.ServiceCIDRSpec rbac.v1.RoleRef flowcontrol.v1.FlowDistinguisherMethod
  storage.v1.CSINodeDriver storage.v1.VolumeAttachmentSpec resource.v1.ResourceClaimTemplateSpec
  resource.v1.AllocationResult resource.v1.DeviceAttribute admissionregistration.v1.AuditAnnotation`
    .split(/\s+/)
    .map((name) => `io.k8s.api.${name}`),
);
for (const name of printed)
  for (const [, inner] of schema[name]?.matchAll(/@([\w.-]+)/g) ?? []) printed.add(inner);

function table(names, fieldsOf) {
  const rows = names
    .filter((name) => structs.has(name))
    .sort()
    .map((name) => [shortName(name), fieldsOf(name).join(' ')]);
  const lines = rows.filter(([, text]) => text !== '').map(([name, text]) => `  '${name}': '${text}',\n`);
  return `Readonly<Record<string, string>> = {\n${lines.join('')}};\n`;
}

writeFileSync(
  new URL('../packages/api/src/generated/go-names.ts', import.meta.url),
  `// Made by scripts/import-go-names.mjs. Not to be edited.
export const namedGoTypes: ${table(Object.keys(schema), namedTypes)}
// \`GoName=jsonName\` after the zero value: ? null, " text, 0 number, ! false, + struct, - omitted.
export const internalGoFields: ${table([...printed], internalFields)}`,
);
