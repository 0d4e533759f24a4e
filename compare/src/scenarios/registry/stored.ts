import type { Scenario } from '../../contract.js';
import { things } from '../api/custom.js';
import { scripted } from '../api/script.js';
import { withWebhook } from '../usage/webhooks.js';
import {
  freeFormSchema,
  crdPath,
  createCrd,
  deleteCrd,
  patchCrd,
  renameAddress,
  setStorageVersion,
  specPointer,
  thing,
  version,
  webhookConversion,
} from './parts.js';

const stringType = '{type: string}';
const addRule = (path: string, expression: string) =>
  `{op: add, path: ${specPointer(0)}${path}/x-kubernetes-validations, value: [{rule: '${expression}'}]}`;

/**
 * Scenarios that change a CRD while it has stored custom resources. Each scenario runs on Kubernetes and on
 * kubelab, and the results are compared. ../api/script.ts describes the step notation.
 */
export const storedScenarios: readonly Scenario[] = [
  withWebhook(
    'stored-migration',
    renameAddress,
    `
    ${createCrd(`${version('v2', `host: ${stringType}`)}, ${version('v1', `address: ${stringType}`)}`, webhookConversion)}
    POST ${things} {${thing('a')}, spec: {address: a}}
    POST ${things} {${thing('b')}, spec: {address: b}}
    APPLY ${things}/c?fieldManager=a {${thing('c')}, spec: {address: c}}
    MERGE $NS.io/v2/things/a {}
    ${setStorageVersion('v2')}
    MERGE ${things}/a?dryRun=All {}
    MERGE ${things}/a {}
    MERGE ${things}/a {}
    JSON $NS.io/v2/things/b []
    APPLY ${things}/c?fieldManager=a {${thing('c')}, spec: {address: c}}
    JSON ${crdPath} [{op: remove, path: /spec/versions/1}]
    MERGE ${crdPath}/status quiet {status: {storedVersions: [v2]}}
    ${patchCrd('{op: remove, path: /spec/versions/1}, {op: remove, path: /spec/conversion}')}
    GET $NS.io/v2/things/a
    GET $NS.io/v2/things/b`,
  ),
  scripted(
    'stored-forms',
    `
    ${createCrd(`${version('v2', `a: ${stringType}, b: ${stringType}, c: {type: string, default: two}`)}, ${version('v1', `a: ${stringType}, c: ${stringType}`)}`)}
    POST ${things} {${thing('a')}, spec: {a: a}}
    GET $NS.io/v2/things/a
    POST $NS.io/v2/things?dryRun=All {${thing('b', 'v2')}, spec: {a: a, b: b}}
    POST $NS.io/v2/things {${thing('b', 'v2')}, spec: {a: a, b: b}}
    ${patchCrd(`{op: add, path: ${specPointer(1)}/properties/c/default, value: one}`)}
    GET $NS.io/v2/things/a
    MERGE ${things}/a {}
    MERGE ${things}/a {}
    ${patchCrd(`{op: add, path: ${specPointer(1)}/properties, value: {c: ${stringType}}}`)}
    MERGE ${things}/a {}
    ${patchCrd(`{op: add, path: ${specPointer(1)}/properties/a, value: ${stringType}}`)}
    GET ${things}/a
    GET ${things}/b
    ${setStorageVersion('v2')}
    MERGE ${crdPath}/status quiet {status: {storedVersions: [v2]}}
    ${patchCrd(`{op: remove, path: /spec/versions/1}, {op: remove, path: ${specPointer(0)}/properties/a}`)}
    GET $NS.io/v2/things/b
    ${patchCrd(`{op: add, path: /spec/versions/0/storage, value: false}, {op: add, path: /spec/versions/-, value: ${version('v1', '')}}`)}
    ${deleteCrd}`,
  ),
  scripted(
    'stored-ratcheting',
    `
    ${createCrd(
      version(
        'v1',
        `tags: {type: array, maxItems: 9, items: {type: string, maxLength: 9}}, size: {type: integer}, free: {${freeFormSchema}},
        pair: {type: object, x-kubernetes-map-type: atomic, properties: {a: {type: integer}}}`,
        'subresources: {status: {}}',
      ),
    )}
    POST ${things} {${thing('a')}, spec: {tags: [a, a], size: 5, pair: {a: 1}}}
    POST ${things} {${thing('b')}, spec: {free: {a: 1}}}
    MERGE ${things}/a {metadata: {finalizers: [b.io, a]}}
    ${patchCrd(`{op: add, path: ${specPointer(0)}/properties/tags/x-kubernetes-list-type, value: set},
      {op: add, path: ${specPointer(0)}/properties/free/maxProperties, value: 0},
      ${addRule('/properties/tags/items', 'self != "a"')}, ${addRule('/properties/pair/properties/a', 'self == oldSelf')}`)}
    MERGE ${things}/a {metadata: {labels: {a: b}}}
    MERGE ${things}/b {metadata: {labels: {a: b}}}
    MERGE ${things}/b/status {status: {a: 1}}
    MERGE ${things}/a/status {status: {a: 1}}
    APPLY ${things}/a?fieldManager=a {${thing('a')}, spec: {size: 5}}
    MERGE ${things}/a {spec: {tags: [a, b]}}
    MERGE ${things}/a {spec: {tags: [b, b]}}
    MERGE ${things}/a {spec: {pair: {a: 2}}}
    POST ${things} {${thing('c')}, spec: {tags: [b, b, b]}}
    ${patchCrd(`${addRule('/properties/size', 'self < 3')}, {op: add, path: ${specPointer(0)}/required, value: [free]}`)}
    MERGE ${things}/a {metadata: {labels: {a: c}}}
    MERGE ${things}/a {spec: {size: 1}}
    MERGE ${things}/a {metadata: {resourceVersion: null}}
    ${patchCrd('{op: add, path: /spec/versions/0/schema/openAPIV3Schema/required, value: [other]}')}
    MERGE ${things}/a {}
    MERGE ${things}/a/status {status: {a: 2}}
    ${patchCrd(`{op: remove, path: /spec/versions/0/schema/openAPIV3Schema/required}, ${addRule('', 'self.free == self.free')}`)}
    MERGE ${things}/a {}
    ${patchCrd(`{op: remove, path: ${specPointer(0)}/x-kubernetes-validations}`)}
    DELETE ${crdPath} quiet
    settle
    APPLY ${things}/d?fieldManager=a {${thing('d')}}
    MERGE ${things}/a {metadata: {finalizers: null}}
    gone customresourcedefinitions/things.$NS.io`,
  ),
  scripted(
    'stored-owners',
    `
    ${createCrd(version('v1', `map: {type: object, additionalProperties: ${stringType}}, list: {type: array, items: ${stringType}}`, 'subresources: {status: {}}'))}
    ${patchCrd('{op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/status/default, value: {phase: New}}')}
    APPLY ${things}/a?fieldManager=a {${thing('a')}, spec: {map: {a: a}, list: [a]}}
    MERGE ${things}/a {}
    APPLY ${things}/a?fieldManager=b {${thing('a')}, spec: {map: {b: b}}}
    ${patchCrd(`{op: add, path: ${specPointer(0)}/properties/map/x-kubernetes-map-type, value: atomic},
      {op: add, path: ${specPointer(0)}/properties/list/x-kubernetes-list-type, value: set}`)}
    APPLY ${things}/a?fieldManager=c {${thing('a')}, spec: {map: {c: c}}}
    APPLY ${things}/a?fieldManager=c {${thing('a')}, spec: {list: [c]}}
    APPLY ${things}/a?fieldManager=a {${thing('a')}}`,
  ),
];
