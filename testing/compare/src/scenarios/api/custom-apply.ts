// Server-side apply of custom resources. Each scenario runs on Kubernetes and on kubelab, and the responses
// are compared. script.ts describes the step notation. $NS is the namespace of the scenario. `quiet` omits
// the body of a successful response. `settle` waits until objects stop changing. `divergence` names a
// documented, intentional difference.

import type { Scenario } from '../../contract.js';
import { anySchema, crdPrefix, crdsPath, thingsPath } from './custom.js';
import { runScript } from './script.js';

const crdVersion = (versionName: string, properties: string) =>
  `{name: ${versionName}, served: true, storage: ${versionName === 'v1'}, schema: {openAPIV3Schema: {type: object,
          properties: {spec: {type: object, properties: {size: {type: integer}, ${properties}}}}}}}`;
const portsSchema = (listMapKey: string) =>
  `ports: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [${listMapKey}], items: {type:
          object, required: [${listMapKey}], properties: {name: {type: string}, port: {type: integer}}}}`;
const tagsSchema = (mapType: string) =>
  `tags: {type: object, x-kubernetes-map-type: ${mapType}, additionalProperties: {type: string}}`;
/** Returns the start of an APPLY step. The caller appends more fields and the object's closing brace. */
const beginApply = (manager: string, versionName = 'v1') =>
  `APPLY $NS.io/${versionName}/things/a?fieldManager=${manager} {apiVersion: $NS.io/${versionName}, kind: Thing,
          metadata: {name: a}`;

const versionDivergence =
  "field managers of a custom resource, if their version was removed or lacks one of the object's fields";

export const customApplyScenarios: readonly Scenario[] = [
  {
    name: 'api-custom-apply-unknown',
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath} quiet {${crdPrefix}, versions: [{name: v1, served: true, storage: true, schema:
          {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {size: {type:
          integer}}, x-kubernetes-preserve-unknown-fields: true}}}}}]}}
        settle
        ${beginApply('a')}, spec: {size: 1, free: {a: 1, deep: {a: 1}, list: [1]}}}
        ${beginApply('b')}, spec: {free: {b: 1, deep: {b: 1}}}}
        ${beginApply('b')}, spec: {free: {a: 2, list: [2]}}}
        MERGE ${thingsPath}/a {spec: {free: {deep: {c: 1}}, more: {a: 1}}}
        ${beginApply('a')}, spec: {size: 1, free: {a: 1}}}
        ${beginApply('a')}, spec: {size: 1}}
        ${beginApply('b')}}`,
      ),
  },
  {
    name: 'api-custom-apply-list-keys',
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath} quiet {${crdPrefix}, versions: [${crdVersion('v1', portsSchema('name'))},
          ${crdVersion('v2', portsSchema('port'))}]}}
        settle
        ${beginApply('a')}, spec: {size: 1, ports: [{name: a, port: 1}, {name: b, port: 2}]}}
        ${beginApply('b', 'v2')}, spec: {ports: [{name: c, port: 1}]}}
        ${beginApply('a', 'v2')}, spec: {ports: [{name: a, port: 1}]}}
        MERGE ${thingsPath}/a {spec: {ports: [{name: d, port: 1}]}}`,
      ),
  },
  {
    name: 'api-custom-apply-map-types',
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath} quiet {${crdPrefix}, versions: [${crdVersion('v1', tagsSchema('atomic'))},
          ${crdVersion('v2', tagsSchema('granular'))}]}}
        settle
        ${beginApply('a')}, spec: {size: 1, tags: {a: a, b: b}}}
        ${beginApply('b', 'v2')}, spec: {tags: {c: c}}}
        ${beginApply('a', 'v2')}, spec: {tags: {a: a}}}
        ${beginApply('b')}, spec: {tags: {c: c}}}
        ${beginApply('a')}, spec: {size: 1}}`,
      ),
  },
  {
    name: 'api-custom-apply-same-schemas',
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath} quiet {${crdPrefix}, versions: [${crdVersion('v1', portsSchema('name'))},
          ${crdVersion('v2', portsSchema('name'))}]}}
        settle
        ${beginApply('a')}, spec: {size: 1, ports: [{name: a, port: 1}, {name: b, port: 2}]}}
        ${beginApply('b', 'v2')}, spec: {size: 1}}
        ${beginApply('a')}, spec: {ports: [{name: a}]}}
        ${beginApply('a', 'v2')}, spec: {ports: [{name: c}]}}
        ${beginApply('b')}, spec: {ports: [{name: d}]}}
        ${beginApply('a', 'v2')}, spec: {size: 2}}`,
      ),
  },
  {
    name: 'api-custom-apply-updated-entry',
    divergence:
      'an apply that omits a map entry, when an update through another version owns one of its fields',
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath} quiet {${crdPrefix}, versions: [{name: v1, served: true, storage: true, ${anySchema}},
          {name: v2, served: true, storage: false, ${anySchema}}]}}
        settle
        ${beginApply('a')}, spec: {size: 1, free: {a: 1}}}
        MERGE $NS.io/v2/things/a {spec: {free: {b: 1}}}
        ${beginApply('a')}, spec: {size: 1}}`,
      ),
  },
  {
    name: 'api-custom-apply-removed-version',
    divergence: versionDivergence,
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath} quiet {${crdPrefix}, versions: [{name: v1, served: true, storage: true, ${anySchema}},
          {name: v2, served: true, storage: false, ${anySchema}}]}}
        settle
        ${beginApply('a', 'v2')}, spec: {size: 1}}
        MERGE ${crdsPath}/things.$NS.io quiet {spec: {versions: [{name: v1, served: true, storage: true,
          ${anySchema}}]}}
        settle
        MERGE ${thingsPath}/a?dryRun=All {spec: {more: 1}}
        ${beginApply('b')}, spec: {size: 2}}`,
      ),
  },
  {
    name: 'api-custom-apply-missing-field',
    divergence: versionDivergence,
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath} quiet {${crdPrefix}, versions: [${crdVersion('v1', 'more: {type: integer}')},
          ${crdVersion('v2', 'other: {type: integer}')}]}}
        settle
        ${beginApply('a', 'v2')}, spec: {size: 1}}
        ${beginApply('b')}, spec: {more: 1}}
        MERGE ${thingsPath}/a {spec: {more: 2}}`,
      ),
  },
];
