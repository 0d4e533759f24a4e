// CRDs and custom resources. Each scenario runs on Kubernetes and on kubelab, and the responses are compared.
// script.ts describes the step notation. $NS is the namespace of the scenario. MERGE, STRATEGIC, JSON and
// APPLY are patch types. `quiet` omits the body of a successful response. `settle` waits until objects stop
// changing.

import type { Scenario } from '../../contract.js';
import { runScript } from './script.js';

export const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const crdNames = 'names: {plural: things, kind: Thing}';
/**
 * The start of a CRD for the test kind Thing. The caller appends the versions and the spec's closing brace.
 */
export const crdPrefix = `metadata: {name: things.$NS.io}, spec: {group: $NS.io, scope: Namespaced, ${crdNames}`;
const anyObject = '{type: object, x-kubernetes-preserve-unknown-fields: true}';
export const anySchema = `schema: {openAPIV3Schema: ${anyObject}}`;
export const thingsPath = '$NS.io/v1/things';
const thingHeader = 'apiVersion: $NS.io/v1, kind: Thing, metadata: {name: a}';

export const customScenarios: readonly Scenario[] = [
  {
    name: 'api-custom-objects',
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath} {${crdPrefix}, versions: [{name: v1, served: true, storage: true, subresources:
          {status: {}, scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size,
          labelSelectorPath: .status.pods}}, selectableFields: [{jsonPath: .spec.size}],
          additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.size}, {name: Ports,
          type: string, jsonPath: .spec.ports, priority: 1}, {name: Pods, type: string, jsonPath:
          .status.pods}], schema: {openAPIV3Schema: {type: object, properties: {status: ${anyObject}, spec:
          {type: object, properties: {size: {type: integer, default: 1}, free: ${anyObject}, ports: {type:
          array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [name], items: {type: object,
          required: [name], properties: {name: {type: string}, port: {type: integer}}}}}}}}}}]}}
        settle
        GET ${crdsPath}/things.$NS.io
        GET /apis/$NS.io/v1
        POST ${thingsPath} {metadata: {name: z}}
        POST ${thingsPath} {${thingHeader}, spec: {extra: 1, free: {a: {b: [1]}}, ports: [{name: a}]}, status:
          {size: 1}}
        GET ${thingsPath}?fieldSelector=spec.size%3D1
        GET ${thingsPath}?fieldSelector=spec.free%3D1
        GET ${thingsPath} table
        PUT ${thingsPath}/a {${thingHeader}}
        STRATEGIC ${thingsPath}/a {}
        MERGE ${thingsPath}/a/status {spec: {size: 7}, status: {size: 2, pods: a=b}}
        MERGE ${thingsPath}/a/scale {spec: {replicas: 3}}
        MERGE ${thingsPath}/a/scale {spec: {replicas: -3}}
        JSON ${thingsPath}/a/scale [{op: replace, path: /spec/replicas, value: 0}]
        APPLY ${thingsPath}/a?fieldManager=a {${thingHeader}, spec: {size: 5}}
        APPLY ${thingsPath}/a?fieldManager=a {${thingHeader}, spec: {free: {c: {d: e}}, ports: [{name: b, port:
          1}]}}
        APPLY ${thingsPath}/a/status?fieldManager=a {${thingHeader}, status: {a: {b: c}}}
        APPLY ${thingsPath}/a?fieldManager=a {${thingHeader}}
        GET ${thingsPath}/a/other
        kubectl describe things.$NS.io a
        DELETE ${thingsPath}/a
        GET ${thingsPath}
        GET ${thingsPath}/a
        DELETE ${crdsPath}/things.$NS.io`,
      ),
  },
  {
    name: 'api-custom-schemas',
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath} quiet {${crdPrefix}, versions: [{name: v1, served: true, storage: true, schema:
          {openAPIV3Schema: {type: object, properties: {spec: {type: object, x-kubernetes-validations:
          [{rule: '!has(self.size) || self.size != 4', message: unlucky, fieldPath: .size}, {rule:
          '!has(self.size) || self.size != 6'}], properties: {size: {type: integer, minimum: 2, maximum:
          8, multipleOf: 2}, word: {type: string, minLength: 2, maxLength: 4, pattern: '^a',
          x-kubernetes-validations: [{rule: self == oldSelf}]}, mode: {type: string, enum: [a, b],
          nullable: true}, time: {type: string, format: date-time}, port: {x-kubernetes-int-or-string:
          true}, tags: {type: array, minItems: 1, maxItems: 2, x-kubernetes-list-type: set, items: {type:
          string}}, map: {type: object, maxProperties: 1, additionalProperties: {type: boolean}}, either:
          {type: object, oneOf: [{required: [a]}, {required: [b]}], properties: {a: {type: string}, b:
          {type: string}}}, inner: {type: object, x-kubernetes-embedded-resource: true,
          x-kubernetes-preserve-unknown-fields: true}}}}}}}]}}
        settle
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {size: 0}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {size: 10}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {size: 3}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {size: 4}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {size: 6}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {size: a}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {size: 2.5}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {size: null}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {word: a}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {word: aaaaa}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {word: bb}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {mode: c}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {mode: null}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {time: now}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {port: true}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {tags: []}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {tags: [a, a]}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {tags: [a, b, c]}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {tags: [null]}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {map: {a: 1}}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {map: {a: true, b: true}}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {either: {}}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {either: {a: a, b: b}}}
        POST ${thingsPath}?dryRun=All {${thingHeader}, spec: {inner: {}}}
        POST ${thingsPath}?fieldValidation=Strict {${thingHeader}, spec: {extra: 1}}
        POST ${thingsPath} {${thingHeader}, spec: {word: aa}}
        MERGE ${thingsPath}/a {spec: {word: ab}}
        kubectl explain things.spec --api-version=$NS.io/v1`,
      ),
  },
  {
    name: 'api-custom-nested-rules',
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath}?dryRun=All quiet {${crdPrefix}, versions: [{name: v1, served: true, storage: true,
          schema: {openAPIV3Schema: {type: object, properties: {size: {type: integer, allOf:
          [{x-kubernetes-validations: [{rule: self > 1}]}]}}}}}]}}
        POST ${crdsPath}?dryRun=All quiet {${crdPrefix}, versions: [{name: v1, served: true, storage: true,
          schema: {openAPIV3Schema: {type: object, properties: {size: {type: integer}}, allOf:
          [{properties: {size: {x-kubernetes-validations: [{rule: self > 1}]}}}]}}}]}}`,
      ),
  },
  {
    name: 'api-custom-versions',
    run: (session) =>
      runScript(
        session,
        `
        POST ${crdsPath} quiet {${crdPrefix}, versions: [{name: v1, served: true, storage: true,
          deprecated: true, ${anySchema}}, {name: v2, served: true, storage: false, ${anySchema}}, {name: v3, served:
          false, storage: false, ${anySchema}}]}}
        settle
        GET /apis/$NS.io
        POST ${thingsPath} {${thingHeader}, spec: {a: b}, status: {a: b}}
        POST $NS.io/v2/things {${thingHeader}}
        MERGE $NS.io/v2/things/a {status: {a: c}, metadata: {finalizers: [a.io/b]}}
        GET $NS.io/v2/things table
        GET $NS.io/v3/things
        MERGE ${crdsPath}/things.$NS.io {spec: {versions: [{name: v2, served: true, storage: true,
          ${anySchema}}]}}
        POST ${crdsPath} quiet {metadata: {name: others.$NS.io}, spec: {group: $NS.io, scope: Cluster,
          names: {plural: others, kind: Thing}, versions: [{name: v1, served: true, storage: true,
          ${anySchema}}]}}
        settle
        GET ${crdsPath}/others.$NS.io
        DELETE ${crdsPath}/things.$NS.io quiet
        settle
        GET ${crdsPath}/things.$NS.io
        POST ${thingsPath} {${thingHeader}}
        MERGE ${thingsPath}/a {metadata: {finalizers: null}}`,
      ),
  },
];
