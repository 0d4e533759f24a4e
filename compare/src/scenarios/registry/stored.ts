import type { Scenario } from '../../contract.js';
import { things } from '../api/custom.js';
import { scripted } from '../api/script.js';
import { withWebhook } from '../usage/webhooks.js';
import {
  byWebhook,
  define,
  definition,
  free,
  redefine,
  renameAddress,
  specOf,
  storeAs,
  thing,
  undefine,
  version,
} from './parts.js';

const text = '{type: string}';
const rule = (path: string, expression: string) =>
  `{op: add, path: ${specOf(0)}${path}/x-kubernetes-validations, value: [{rule: '${expression}'}]}`;

/** Scenarios that change a CRD while it has stored custom resources. */
export const storedScenarios: readonly Scenario[] = [
  withWebhook(
    'stored-migration',
    renameAddress,
    `
    ${define(`${version('v2', `host: ${text}`)}, ${version('v1', `address: ${text}`)}`, byWebhook)}
    POST ${things} {${thing('a')}, spec: {address: a}}
    POST ${things} {${thing('b')}, spec: {address: b}}
    APPLY ${things}/c?fieldManager=a {${thing('c')}, spec: {address: c}}
    MERGE $NS.io/v2/things/a {}
    ${storeAs('v2')}
    MERGE ${things}/a?dryRun=All {}
    MERGE ${things}/a {}
    MERGE ${things}/a {}
    JSON $NS.io/v2/things/b []
    APPLY ${things}/c?fieldManager=a {${thing('c')}, spec: {address: c}}
    JSON ${definition} [{op: remove, path: /spec/versions/1}]
    MERGE ${definition}/status quiet {status: {storedVersions: [v2]}}
    ${redefine('{op: remove, path: /spec/versions/1}, {op: remove, path: /spec/conversion}')}
    GET $NS.io/v2/things/a
    GET $NS.io/v2/things/b`,
  ),
  scripted(
    'stored-forms',
    `
    ${define(`${version('v2', `a: ${text}, b: ${text}, c: {type: string, default: two}`)}, ${version('v1', `a: ${text}, c: ${text}`)}`)}
    POST ${things} {${thing('a')}, spec: {a: a}}
    GET $NS.io/v2/things/a
    POST $NS.io/v2/things?dryRun=All {${thing('b', 'v2')}, spec: {a: a, b: b}}
    POST $NS.io/v2/things {${thing('b', 'v2')}, spec: {a: a, b: b}}
    ${redefine(`{op: add, path: ${specOf(1)}/properties/c/default, value: one}`)}
    GET $NS.io/v2/things/a
    MERGE ${things}/a {}
    MERGE ${things}/a {}
    ${redefine(`{op: add, path: ${specOf(1)}/properties, value: {c: ${text}}}`)}
    MERGE ${things}/a {}
    ${redefine(`{op: add, path: ${specOf(1)}/properties/a, value: ${text}}`)}
    GET ${things}/a
    GET ${things}/b
    ${storeAs('v2')}
    MERGE ${definition}/status quiet {status: {storedVersions: [v2]}}
    ${redefine(`{op: remove, path: /spec/versions/1}, {op: remove, path: ${specOf(0)}/properties/a}`)}
    GET $NS.io/v2/things/b
    ${redefine(`{op: add, path: /spec/versions/0/storage, value: false}, {op: add, path: /spec/versions/-, value: ${version('v1', '')}}`)}
    ${undefine}`,
  ),
  scripted(
    'stored-ratcheting',
    `
    ${define(
      version(
        'v1',
        `tags: {type: array, maxItems: 9, items: {type: string, maxLength: 9}}, size: {type: integer}, free: {${free}},
        pair: {type: object, x-kubernetes-map-type: atomic, properties: {a: {type: integer}}}`,
        'subresources: {status: {}}',
      ),
    )}
    POST ${things} {${thing('a')}, spec: {tags: [a, a], size: 5, pair: {a: 1}}}
    POST ${things} {${thing('b')}, spec: {free: {a: 1}}}
    MERGE ${things}/a {metadata: {finalizers: [b.io, a]}}
    ${redefine(`{op: add, path: ${specOf(0)}/properties/tags/x-kubernetes-list-type, value: set},
      {op: add, path: ${specOf(0)}/properties/free/maxProperties, value: 0},
      ${rule('/properties/tags/items', 'self != "a"')}, ${rule('/properties/pair/properties/a', 'self == oldSelf')}`)}
    MERGE ${things}/a {metadata: {labels: {a: b}}}
    MERGE ${things}/b {metadata: {labels: {a: b}}}
    MERGE ${things}/b/status {status: {a: 1}}
    MERGE ${things}/a/status {status: {a: 1}}
    APPLY ${things}/a?fieldManager=a {${thing('a')}, spec: {size: 5}}
    MERGE ${things}/a {spec: {tags: [a, b]}}
    MERGE ${things}/a {spec: {tags: [b, b]}}
    MERGE ${things}/a {spec: {pair: {a: 2}}}
    POST ${things} {${thing('c')}, spec: {tags: [b, b, b]}}
    ${redefine(`${rule('/properties/size', 'self < 3')}, {op: add, path: ${specOf(0)}/required, value: [free]}`)}
    MERGE ${things}/a {metadata: {labels: {a: c}}}
    MERGE ${things}/a {spec: {size: 1}}
    MERGE ${things}/a {metadata: {resourceVersion: null}}
    ${redefine('{op: add, path: /spec/versions/0/schema/openAPIV3Schema/required, value: [other]}')}
    MERGE ${things}/a {}
    MERGE ${things}/a/status {status: {a: 2}}
    ${redefine(`{op: remove, path: /spec/versions/0/schema/openAPIV3Schema/required}, ${rule('', 'self.free == self.free')}`)}
    MERGE ${things}/a {}
    ${redefine(`{op: remove, path: ${specOf(0)}/x-kubernetes-validations}`)}
    DELETE ${definition} quiet
    settle
    APPLY ${things}/d?fieldManager=a {${thing('d')}}
    MERGE ${things}/a {metadata: {finalizers: null}}
    gone customresourcedefinitions/things.$NS.io`,
  ),
  scripted(
    'stored-owners',
    `
    ${define(version('v1', `map: {type: object, additionalProperties: ${text}}, list: {type: array, items: ${text}}`, 'subresources: {status: {}}'))}
    ${redefine('{op: add, path: /spec/versions/0/schema/openAPIV3Schema/properties/status/default, value: {phase: New}}')}
    APPLY ${things}/a?fieldManager=a {${thing('a')}, spec: {map: {a: a}, list: [a]}}
    MERGE ${things}/a {}
    APPLY ${things}/a?fieldManager=b {${thing('a')}, spec: {map: {b: b}}}
    ${redefine(`{op: add, path: ${specOf(0)}/properties/map/x-kubernetes-map-type, value: atomic},
      {op: add, path: ${specOf(0)}/properties/list/x-kubernetes-list-type, value: set}`)}
    APPLY ${things}/a?fieldManager=c {${thing('a')}, spec: {map: {c: c}}}
    APPLY ${things}/a?fieldManager=c {${thing('a')}, spec: {list: [c]}}
    APPLY ${things}/a?fieldManager=a {${thing('a')}}`,
  ),
];
