import type { Scenario } from '../../contract.js';
import { thingsPath } from '../api/custom.js';
import { scriptedScenario } from '../api/script.js';
import { webhookScenario } from '../usage/webhooks.js';
import {
  convertThings,
  crdPath,
  crdVersion,
  createCrd,
  deleteCrd,
  freeFormSchema,
  headerOfThing,
  patchCrd,
  setStorageVersion,
  specPointer,
  webhookConversion,
} from './script-fragments.js';

const stringType = '{type: string}';
const addCelRule = (path: string, expression: string) =>
  `{op: add, path: ${specPointer(0)}${path}/x-kubernetes-validations, value: [{rule: '${expression}'}]}`;

/**
 * Scenarios that change a CRD while it has stored custom resources. Each scenario runs on Kubernetes and on
 * kubelab, and the results are compared. ../api/script.ts describes the step notation. $NS is the namespace
 * of the scenario. MERGE, STRATEGIC, JSON and APPLY are patch types. `quiet` omits the body of a successful
 * response.
 */
export const storedScenarios: readonly Scenario[] = [
  webhookScenario(
    'stored-migration',
    convertThings,
    `
    ${createCrd(`${crdVersion('v2', `host: ${stringType}`)}, ${crdVersion('v1', `address: ${stringType}`)}`, webhookConversion)}
    POST ${thingsPath} {${headerOfThing('a')}, spec: {address: a}}
    POST ${thingsPath} {${headerOfThing('b')}, spec: {address: b}}
    APPLY ${thingsPath}/c?fieldManager=a {${headerOfThing('c')}, spec: {address: c}}
    MERGE $NS.io/v2/things/a {}
    ${setStorageVersion('v2')}
    MERGE ${thingsPath}/a?dryRun=All {}
    MERGE ${thingsPath}/a {}
    MERGE ${thingsPath}/a {}
    JSON $NS.io/v2/things/b []
    APPLY ${thingsPath}/c?fieldManager=a {${headerOfThing('c')}, spec: {address: c}}
    JSON ${crdPath} [{op: remove, path: /spec/versions/1}]
    MERGE ${crdPath}/status quiet {status: {storedVersions: [v2]}}
    ${patchCrd('{op: remove, path: /spec/versions/1}, {op: remove, path: /spec/conversion}')}
    GET $NS.io/v2/things/a
    GET $NS.io/v2/things/b`,
  ),
  scriptedScenario(
    'stored-forms',
    `
    ${createCrd(`${crdVersion('v2', `a: ${stringType}, b: ${stringType}, c: {type: string, default: two}`)}, ${crdVersion('v1', `a: ${stringType}, c: ${stringType}`)}`)}
    POST ${thingsPath} {${headerOfThing('a')}, spec: {a: a}}
    GET $NS.io/v2/things/a
    POST $NS.io/v2/things?dryRun=All {${headerOfThing('b', 'v2')}, spec: {a: a, b: b}}
    POST $NS.io/v2/things {${headerOfThing('b', 'v2')}, spec: {a: a, b: b}}
    ${patchCrd(`{op: add, path: ${specPointer(1)}/properties/c/default, value: one}`)}
    GET $NS.io/v2/things/a
    MERGE ${thingsPath}/a {}
    MERGE ${thingsPath}/a {}
    ${patchCrd(`{op: add, path: ${specPointer(1)}/properties, value: {c: ${stringType}}}`)}
    MERGE ${thingsPath}/a {}
    ${patchCrd(`{op: add, path: ${specPointer(1)}/properties/a, value: ${stringType}}`)}
    GET ${thingsPath}/a
    GET ${thingsPath}/b
    ${setStorageVersion('v2')}
    MERGE ${crdPath}/status quiet {status: {storedVersions: [v2]}}
    ${patchCrd(`{op: remove, path: /spec/versions/1}, {op: remove, path: ${specPointer(0)}/properties/a}`)}
    GET $NS.io/v2/things/b
    ${patchCrd(`{op: add, path: /spec/versions/0/storage, value: false}, {op: add, path: /spec/versions/-, value: ${crdVersion('v1', '')}}`)}
    ${deleteCrd}`,
  ),
  scriptedScenario(
    'stored-ratcheting',
    `
    ${createCrd(
      crdVersion(
        'v1',
        `tags: {type: array, maxItems: 9, items: {type: string, maxLength: 9}}, size: {type: integer}, free: {${freeFormSchema}},
        pair: {type: object, x-kubernetes-map-type: atomic, properties: {a: {type: integer}}}`,
        'subresources: {status: {}}',
      ),
    )}
    POST ${thingsPath} {${headerOfThing('a')}, spec: {tags: [a, a], size: 5, pair: {a: 1}}}
    POST ${thingsPath} {${headerOfThing('b')}, spec: {free: {a: 1}}}
    MERGE ${thingsPath}/a {metadata: {finalizers: [b.io, a]}}
    ${patchCrd(`{op: add, path: ${specPointer(0)}/properties/tags/x-kubernetes-list-type, value: set},
      {op: add, path: ${specPointer(0)}/properties/free/maxProperties, value: 0},
      ${addCelRule('/properties/tags/items', 'self != "a"')}, ${addCelRule('/properties/pair/properties/a', 'self == oldSelf')}`)}
    MERGE ${thingsPath}/a {metadata: {labels: {a: b}}}
    MERGE ${thingsPath}/b {metadata: {labels: {a: b}}}
    MERGE ${thingsPath}/b/status {status: {a: 1}}
    MERGE ${thingsPath}/a/status {status: {a: 1}}
    APPLY ${thingsPath}/a?fieldManager=a {${headerOfThing('a')}, spec: {size: 5}}
    MERGE ${thingsPath}/a {spec: {tags: [a, b]}}
    MERGE ${thingsPath}/a {spec: {tags: [b, b]}}
    MERGE ${thingsPath}/a {spec: {pair: {a: 2}}}
    POST ${thingsPath} {${headerOfThing('c')}, spec: {tags: [b, b, b]}}
    ${patchCrd(`${addCelRule('/properties/size', 'self < 3')}, {op: add, path: ${specPointer(0)}/required, value: [free]}`)}
    MERGE ${thingsPath}/a {metadata: {labels: {a: c}}}
    MERGE ${thingsPath}/a {spec: {size: 1}}
    MERGE ${thingsPath}/a {metadata: {resourceVersion: null}}
    ${patchCrd('{op: add, path: /spec/versions/0/schema/openAPIV3Schema/required, value: [other]}')}
    MERGE ${thingsPath}/a {}
    MERGE ${thingsPath}/a/status {status: {a: 2}}
    ${patchCrd(`{op: remove, path: /spec/versions/0/schema/openAPIV3Schema/required}, ${addCelRule('', 'self.free == self.free')}`)}
    MERGE ${thingsPath}/a {}
    ${patchCrd(`{op: remove, path: ${specPointer(0)}/x-kubernetes-validations}`)}
    DELETE ${crdPath} quiet
    settle
    APPLY ${thingsPath}/d?fieldManager=a {${headerOfThing('d')}}
    MERGE ${thingsPath}/a {metadata: {finalizers: null}}
    gone customresourcedefinitions/things.$NS.io`,
  ),
  scriptedScenario(
    'stored-owners',
    `
    ${createCrd(crdVersion('v1', `map: {type: object, additionalProperties: ${stringType}}, list: {type: array, items: ${stringType}}`, 'subresources: {status: {}}'))}
    ${patchCrd('{op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/status/default, value: {phase: New}}')}
    APPLY ${thingsPath}/a?fieldManager=a {${headerOfThing('a')}, spec: {map: {a: a}, list: [a]}}
    MERGE ${thingsPath}/a {}
    APPLY ${thingsPath}/a?fieldManager=b {${headerOfThing('a')}, spec: {map: {b: b}}}
    ${patchCrd(`{op: add, path: ${specPointer(0)}/properties/map/x-kubernetes-map-type, value: atomic},
      {op: add, path: ${specPointer(0)}/properties/list/x-kubernetes-list-type, value: set}`)}
    APPLY ${thingsPath}/a?fieldManager=c {${headerOfThing('a')}, spec: {map: {c: c}}}
    APPLY ${thingsPath}/a?fieldManager=c {${headerOfThing('a')}, spec: {list: [c]}}
    APPLY ${thingsPath}/a?fieldManager=a {${headerOfThing('a')}}`,
  ),
];
