// Validation of CRDs and custom resources. Each scenario runs on Kubernetes and on kubelab, and the results
// are compared. ../api/script.ts describes the step notation. $NS is the namespace of the scenario. `quiet`
// omits the body of a successful response. `settle` waits until objects stop changing.

import type { Scenario } from '../../contract.js';
import { anySchema, crdPrefix, crdsPath, thingsPath } from '../api/custom.js';
import { scriptedScenario } from '../api/script.js';
import {
  crdPath,
  crdVersion,
  createCrd,
  freeFormSchema,
  headerOfThing,
  joinSteps,
} from './script-fragments.js';

const stepPerLine = (text: string, makeStep: (line: string) => string) =>
  joinSteps(text.trim().split(/\n */).map(makeStep));
const dryRunCrd = (spec: string) => `POST ${crdsPath}?dryRun=All quiet {${crdPrefix}, ${spec}}}`;
const v1Fields = 'name: v1, served: true, storage: true';
const mapList = 'type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys';
const setList = 'type: array, x-kubernetes-list-type: set, items';
const validationsKey = 'x-kubernetes-validations';
const embeddedResource = `${freeFormSchema}, x-kubernetes-embedded-resource: true`;

/** One test case per line, in inline YAML, as in the lists below. Most cases are invalid on purpose. */
const fieldSchemas = `
  type: text
  type: 'null'
  type: array
  type: array, items: [{type: string}]
  type: array, items: {}, uniqueItems: true
  $ref: a
  id: a, definitions: {a: {}}, patternProperties: {a: {}}, additionalItems: true
  type: string, $schema: a
  type: string, pattern: '('
  type: string, pattern: '(?=a)'
  type: string, pattern: '[z-a]'
  type: string, pattern: 'a**'
  type: string, pattern: '(a)\\1'
  type: string, format: colour
  type: string, format: k8s-short-name
  type: integer, format: colour
  type: object, properties: {a: {}}, additionalProperties: false
  x-kubernetes-preserve-unknown-fields: false
  type: string, x-kubernetes-map-type: a, x-kubernetes-list-type: b, x-kubernetes-list-map-keys: [a]
  x-kubernetes-int-or-string: true, ${embeddedResource}
  anyOf: [{type: integer}, {type: string}]
  type: string, oneOf: [{type: string, default: a, description: a, nullable: true}]
  ${mapList}: []
  ${mapList}: [a], items: {type: string}
  ${mapList}: [b], items: {type: object, nullable: true}
  ${mapList}: [a, a], items: {type: object, properties: {a: {type: string, nullable: true}}}
  ${mapList}: [a], items: {type: object, required: [a], properties: {a: {type: array, items: {type: string}}}}
  ${setList}: {type: object, nullable: true}
  ${setList}: {${setList}: {type: string}}
  ${setList}: {type: string}, default: [a, a]
  type: integer, default: a
  type: integer, default: 1, minimum: 2
  type: string, default: a, enum: [b]
  type: array, items: {type: integer}, default: [a]
  type: object, default: {a: 1}
  type: object, default: {}, required: [a], properties: {a: {type: string, default: a}}
  type: object, additionalProperties: {type: integer, default: a}
  ${embeddedResource}, default: {kind: A}
  ${embeddedResource}, properties: {metadata: {${embeddedResource}}}
  type: integer, default: 1, ${validationsKey}: [{rule: self > 1}]
  type: integer, ${validationsKey}: [{rule: ' '}, {rule: 'true', message: ' '}, {rule: 'true', message: "a\\nb"}]
  type: integer, ${validationsKey}: [{rule: "1 ==\\n1", messageExpression: ' ', reason: A, fieldPath: .a}]
  type: integer, ${validationsKey}: [{rule: self}, {rule: self > a}, {rule: 'true', messageExpression: self}]
  type: integer, ${validationsKey}: [{rule: 'true', optionalOldSelf: true}, {rule: self == "a"}]
  type: object, properties: {a: {type: string}}, ${validationsKey}: [{rule: self.b == 1, message: m}]
  type: array, items: {type: integer, ${validationsKey}: [{rule: self == oldSelf}]}
  type: array, items: {type: string}, ${validationsKey}: [{rule: 'self.all(a, self.all(b, a.contains(b)))'}]`;

const rootSchemas = `
  type: string
  type: object, nullable: true
  type: object, anyOf: [{required: [a]}], properties: {a: {type: array, items: {type: string}}}
  type: object, additionalProperties: true
  type: object, properties: {metadata: {type: object, description: a}}
  type: object, properties: {metadata: {type: object, properties: {name: {type: string, default: a}}}}
  type: object, properties: {metadata: {type: object, properties: {name: {}}}, kind: {type: integer}}`;

const versionParts = `
  deprecationWarning: a
  deprecated: true, deprecationWarning: ''
  deprecated: true, deprecationWarning: "a\\tb"
  subresources: {scale: {}}
  subresources: {scale: {specReplicasPath: a, statusReplicasPath: .spec.a, labelSelectorPath: .a}}
  subresources: {scale: {specReplicasPath: '.spec.a[0]', statusReplicasPath: .status.a}}
  additionalPrinterColumns: [{}, {name: a, type: a, format: a, jsonPath: a, priority: -1}]
  selectableFields: [{}, {jsonPath: spec}, {jsonPath: .spec}, {jsonPath: .spec.b}, {jsonPath: '.spec[0]'}]
  selectableFields: [{jsonPath: .spec.a}, {jsonPath: .spec.a}, {jsonPath: .metadata.name}]`;

const crdSpecs = `
  conversion: {}
  versions: [{${v1Fields}}]
  versions: [{name: V1, ${anySchema}}]
  versions: [{${v1Fields}, ${anySchema}}, {name: v1, ${anySchema}}]
  versions: [{${v1Fields}, ${anySchema}}, {name: v2, storage: true, subresources: {status: {}}}]
  versions: [{${v1Fields}, ${anySchema}}, {name: v2, ${anySchema}, additionalPrinterColumns: [{}]}]
  versions: [{${v1Fields}, ${anySchema}}], preserveUnknownFields: true
  versions: [{${v1Fields}, ${anySchema}}], conversion: {strategy: A, webhook: {conversionReviewVersions: [v1]}}
  versions: [{${v1Fields}, ${anySchema}}], conversion: {strategy: Webhook}
  versions: [{${v1Fields}, ${anySchema}}], conversion: {strategy: Webhook, webhook: {clientConfig: {}, conversionReviewVersions: [a, a]}}`;

/** Borderline valid and invalid values for each string format, separated by `|`. */
const valuesByFormat = {
  'date-time':
    '2020-02-30T00:00:00Z|2020-01-01t23:59:59,5z|2020-01-01T24:00:00Z|2020-01-01T00:00:00+99:00|2020-01-01',
  date: '2020-02-29|2021-02-29|2020-1-1|0000-01-01|2020-13-01',
  duration: '1h30m|in 3 Days|5|0|2 hrs|P1D|1y|-.5s',
  byte: 'YQ==|YQ|====|a-b_',
  email: 'a@b|Ada <a@b.c>|a..b@c|"a b"@c|a@b (c)|a@|a b@c|a@b.',
  hostname: 'a|my-host|a-b|my-host.example|a.b|1.2.3.4|bücher.example|a_b.example|a.example.',
  ipv4: '1.2.3.4|01.2.3.4|::ffff:1.2.3.4|1.2.3|256.0.0.0',
  ipv6: '::1|::ffff:1.2.3.4|fe80::1%a|1.2.3.4',
  cidr: '1.2.3.4/8|01.2.3.4/08|::/129|1.2.3.4',
  mac: '00:11:22:33:44:55|00:11-22:33:44:55|00-11-22-33-44-55-66-77|0011.2233.4455|001122334455',
  uri: '/a b|a|a:b|*|http://a b|http://a:b|/%zz|http://[::1]:80/?%|http://a#b',
  rgbcolor: 'rgb(0, 25,255)|rgb(256,0,0)|rgb(01,0,0)',
  isbn10: '0-321-75104-3|0321751044|080442957X',
  isbn13: '978-0321751041|9780321751042',
  creditcard: '4111 1111 1111 1111|4111111111111112|0000000000000000|3782x82246310005',
  ssn: '000-00-0000|000000000',
  'k8s-short-name': 'a|A',
  'k8s-long-name': 'a.b|A',
};
const formatFields = Object.keys(valuesByFormat).map((name) => `${name}: {type: string, format: ${name}}`);
const formatValues = Object.entries(valuesByFormat).flatMap(([name, texts]) =>
  `|${texts}`.split('|').map((text) => `${name}: '${text}'`),
);

const specValues = `
  date: 1
  date: true
  size: -1
  size: 3000000000
  size: 1.5
  size: a
  big: 2000000
  big: 0.00001
  inner: {}
  inner: {apiVersion: a/b/c, kind: A}
  inner: {apiVersion: '', kind: A}
  inner: {apiVersion: v1, kind: a_b}
  inner: {apiVersion: v1, kind: 1}
  inner: {apiVersion: v1, kind: A, metadata: {name: a/b, labels: {a: '-'}}}
  inner: {apiVersion: v1, kind: A, metadata: {labels: {a: 1}}}
  inner: {apiVersion: v1, kind: A, metadata: {creationTimestamp: null, labels: {}, other: 1}}
  open: {c: 1}, z: 1, b: 1
  few: {a: 1, b: x}
  few: {c: 1}
  keyed: [{b: 1, a: 1}, {b: 1, a: 1}]
  keyed: [1]`;

export const crdScenarios: readonly Scenario[] = [
  scriptedScenario(
    'definitions-faulty',
    `
    ${stepPerLine(fieldSchemas, (schema) => dryRunCrd(`versions: [${crdVersion('v1', `a: {${schema}}`)}]`))}
    ${stepPerLine(rootSchemas, (root) => dryRunCrd(`versions: [{${v1Fields}, subresources: {status: {}}, schema: {openAPIV3Schema: {${root}}}}]`))}
    ${stepPerLine(versionParts, (part) => dryRunCrd(`versions: [${crdVersion('v1', 'a: {type: string}', part)}]`))}
    ${stepPerLine(crdSpecs, dryRunCrd)}
    POST ${crdsPath} {metadata: {name: a}}
    POST ${crdsPath} {metadata: {name: a}, spec: {group: a, scope: a, names: {plural: A, kind: a_, shortNames: ['']}}}
    POST ${crdsPath} quiet {metadata: {name: as.$NS.k8s.io, annotations: {api-approved.kubernetes.io: unapproved}},
      spec: {group: $NS.k8s.io, scope: Cluster, names: {plural: as, kind: A}, versions: [{${v1Fields}, ${anySchema}}]}}
    ${createCrd(crdVersion('v1', ''))}
    kubectl get crd as.$NS.k8s.io -o jsonpath={.status.conditions[?(@.status=="False")].message}
    MERGE ${crdPath} {spec: {group: a.io, scope: Cluster, names: {plural: as, kind: A}}}
    MERGE ${crdPath}?dryRun=All {spec: {conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1],
      clientConfig: {url: 'https://hook.invalid', caBundle: Cg==}}}}}
    MERGE ${crdPath}/status?dryRun=All {status: {storedVersions: [v9]}}
    MERGE ${crdPath}/status {status: {acceptedNames: {plural: A}}}`,
  ),
  scriptedScenario(
    'definitions-names',
    `
    ${createCrd(crdVersion('v1', ''))}
    MERGE ${crdPath} quiet {spec: {names: {shortNames: [own]}}}
    POST ${crdsPath} quiet {metadata: {name: others.$NS.io}, spec: {group: $NS.io, scope: Cluster,
      names: {plural: others, kind: Other, shortNames: [aa, bb]}, versions: [{${v1Fields}, ${anySchema}}]}}
    settle
    MERGE ${crdPath} quiet {spec: {names: {shortNames: [aa, bb]}}}
    settle
    GET ${crdPath}
    DELETE ${crdPath}?uid=a
    DELETE /api/v1/namespaces/$NS?uid=a
    DELETE ${crdsPath}/others.$NS.io?propagationPolicy=Foreground
    gone customresourcedefinitions/others.$NS.io
    settle
    GET ${crdPath}`,
  ),
  scriptedScenario(
    'definitions-values',
    `
    ${createCrd(
      crdVersion(
        'v1',
        `${formatFields}, size: {type: integer}, big: {type: number, minimum: 0.00002, maximum: 1000000},
        inner: {${embeddedResource}}, open: {type: object, additionalProperties: true},
        keyed: {${mapList}: [b, a], items: {type: object, required: [a, b], properties: {a: {type: integer}, b: {type: integer}}}},
        few: {type: object, maxProperties: 1, required: [c], additionalProperties: {type: integer},
        ${validationsKey}: [{rule: 'false', fieldPath: "['a.b']"}]}`,
        'subresources: {scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size}}',
      ),
    )}
    ${stepPerLine(formatValues.join('\n') + specValues, (value) => `POST ${thingsPath}?dryRun=All {spec: {${value}}, ${headerOfThing('a')}}`)}
    POST ${thingsPath} {apiVersion: $NS.io/v1, kind: Other, metadata: {name: a}}
    POST ${thingsPath} {apiVersion: $NS.io/v1, kind: Thing, metadata: {name: a, labels: {a: 1}}}
    POST ${thingsPath} {${headerOfThing('a')}}
    MERGE ${thingsPath}/a {kind: Other}
    GET ${thingsPath}/a/scale
    MERGE ${thingsPath}/a/scale {metadata: {labels: {a: b}}}
    MERGE ${thingsPath}/a/scale {spec: {replicas: 0}}
    GET ${thingsPath}?fieldSelector=a%3Db
    GET ${thingsPath}/a/status
    POST /apis/$NS.io/v1/things {${headerOfThing('b')}}
    DELETE /apis/$NS.io/v1/things
    DELETE ${thingsPath}`,
  ),
];
