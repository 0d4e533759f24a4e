import type { Scenario } from '../../contract.js';
import { anySchema, crdPrefix, crdsPath, thingsPath } from '../api/custom.js';
import { scriptedScenario } from '../api/script.js';
import { manifestHeader, podTemplate, webSelector } from './script-fragments.js';

/** Returns a CRD for the test kind Thing. */
const crdYaml = (schema: string) =>
  `{${crdPrefix}, versions: [{name: v1, served: true, storage: true, subresources: {status: {}}, ${schema}}]}}`;
const installCrd = (schema: string) => `POST ${crdsPath} quiet ${crdYaml(schema)}
    condition customresourcedefinitions/things.$NS.io Established
    settle`;
/** A schema as controller-gen writes it, with these properties in its spec. */
const generatedSchema = (properties: string) => `additionalPrinterColumns: [{name: Ready, type: string,
      jsonPath: '.status.conditions[?(@.type=="Ready")].status'}], schema: {openAPIV3Schema: {type: object, properties:
      {apiVersion: {type: string}, kind: {type: string}, metadata: {type: object}, spec: {type: object, properties:
      {${properties}}}, status: {type: object, properties: {conditions: {type: array, x-kubernetes-list-type: map,
      x-kubernetes-list-map-keys: [type], items: {type: object, required: [type, status], properties: {type: {type:
      string}, status: {type: string, enum: ['True', 'False']}, reason: {type: string, minLength: 1},
      lastTransitionTime: {type: string, format: date-time}}}}}}}}}`;
const thingHeader = (metadata = '') => manifestHeader('$NS.io/v1', 'Thing', 'a', metadata);
const nullTimestampHeader = thingHeader('creationTimestamp: null');
const ownedByThing = `ownerReferences: [{apiVersion: $NS.io/v1, kind: Thing, name: a, uid: $UID(things.$NS.io/a),
      controller: true, blockOwnerDeletion: true}]`;
const leasesPath = 'coordination.k8s.io/v1/leases';
const microTime = "'2040-01-01T00:00:00.000000Z'";
const heldLeaseFields = `holderIdentity: a, leaseDurationSeconds: 15, renewTime: ${microTime}`;
const configMapRef = '{apiVersion: v1, kind: ConfigMap, namespace: $NS, name: a, uid: $UID(configmaps/a)}';
const acceptMetadata = 'accept:application/json;as=PartialObjectMetadata';

/**
 * The requests that controller-runtime and client-go send for an operator. Each scenario runs on Kubernetes
 * and on kubelab, and the results are compared. Each script line is a step (see ../api/script.ts): `$NS` is
 * the namespace, `settle` waits until no object changes, `quiet` omits a successful response's body, and
 * MERGE, STRATEGIC and JSON are patches.
 */
export const operatorScenarios: readonly Scenario[] = [
  {
    slow: true,
    ...scriptedScenario(
      'operator-finalizer',
      `
    ${installCrd(anySchema)}
    POST ${thingsPath} {${thingHeader('finalizers: [cleanup]')}, spec: {size: 1}}
    create {${manifestHeader('apps/v1', 'Deployment', 'web', ownedByThing)}, spec: {${webSelector}, ${podTemplate()}}}
    ready
    DELETE ${thingsPath}/a
    POST ${thingsPath} {${thingHeader()}}
    JSON ${thingsPath}/a [{op: add, path: /metadata/finalizers/-, value: example.com/late}]
    MERGE ${thingsPath}/a/status {status: {phase: Deleting}}
    JSON ${thingsPath}/a [{op: test, path: /metadata/finalizers/0, value: cleanup}, {op: remove, path: /metadata/finalizers/0}]
    MERGE ${thingsPath}/a/status {status: {phase: Deleted}}
    gone deployments/web
    snapshot deleted`,
    ),
  },
  scriptedScenario(
    'operator-conditions',
    `
    ${installCrd(generatedSchema('size: {type: integer}'))}
    POST ${thingsPath} {${thingHeader('creationTimestamp: null')}, spec: {}, status: {}}
    PUT ${thingsPath}/a/status {${thingHeader()}, status: {}}
    PUT ${thingsPath}/a/status {${thingHeader("resourceVersion: '1'")}, status: {}}
    PUT ${thingsPath}/a/status {${thingHeader("resourceVersion: '$VERSION(things.$NS.io/a)'")}, spec: {size: 2},
      status: {conditions: null, unknown: 1}}
    MERGE ${thingsPath}/a/status {status: {conditions: [{type: Ready, status: 'True', reason: '', lastTransitionTime: null}]}}
    APPLY ${thingsPath}/a/status?fieldManager=a {${thingHeader()}, status: {conditions: [{type: Ready, status: 'True'}]}}
    APPLY ${thingsPath}/a/status?fieldManager=b {${thingHeader()}, status: {conditions: [{type: Synced, status: 'True'}]}}
    APPLY ${thingsPath}/a/status?fieldManager=b {${thingHeader()}, status: {conditions: [{type: Ready, status: 'False'}]}}
    GET ${thingsPath} table
    APPLY ${thingsPath}/a/status?fieldManager=a {${thingHeader()}, status: {}}
    APPLY ${thingsPath}/a/status?fieldManager=b {${thingHeader()}}
    STRATEGIC ${thingsPath}/a {spec: {size: 1}}`,
  ),
  scriptedScenario(
    'operator-upgrade',
    `
    ${installCrd(generatedSchema('size: {type: integer}, old: {type: string}'))}
    POST ${thingsPath} {${thingHeader()}, spec: {size: 9, old: a}}
    MERGE ${crdsPath}/things.$NS.io quiet ${crdYaml(
      generatedSchema(`size: {type: integer, maximum: 5}, mode:
      {type: string, default: fast, x-kubernetes-validations: [{rule: self == oldSelf, message: is immutable}]}`),
    )}
    settle
    GET ${thingsPath}/a
    MERGE ${thingsPath}/a {metadata: {labels: {a: b}}}
    MERGE ${thingsPath}/a {spec: {size: 8}}
    MERGE ${thingsPath}/a {spec: {mode: slow}}
    MERGE ${thingsPath}/a {spec: {mode: null, size: 5}}
    MERGE ${crdsPath}/things.$NS.io {spec: {scope: Cluster}}
    MERGE ${crdsPath}/things.$NS.io {spec: {versions: [{name: v2, served: true, storage: true, ${anySchema}}]}}
    GET ${crdsPath}/things.$NS.io`,
  ),
  scriptedScenario(
    'operator-uninstall',
    `
    ${installCrd(anySchema)}
    POST ${thingsPath} {${thingHeader('finalizers: [example.com/cleanup]')}}
    DELETE ${crdsPath}/things.$NS.io
    settle
    GET ${crdsPath}/things.$NS.io
    GET ${thingsPath}
    POST ${thingsPath} {${manifestHeader('$NS.io/v1', 'Thing', 'b')}}
    MERGE ${thingsPath}/a {metadata: {finalizers: []}}
    gone customresourcedefinitions/things.$NS.io
    settle
    GET ${thingsPath}`,
  ),
  scriptedScenario(
    'operator-lease-and-events',
    `
    POST ${leasesPath} {metadata: {name: a}, spec: {${heldLeaseFields}, leaseTransitions: 0}}
    PUT ${leasesPath}/a {metadata: {name: a}, spec: {holderIdentity: b}}
    PUT ${leasesPath}/a {metadata: {name: a, resourceVersion: '$VERSION(leases/a)'}, spec: {holderIdentity: '', leaseDurationSeconds: 1}}
    POST ${leasesPath} {metadata: {name: b}, spec: {renewTime: '2040-01-01T00:00:00Z'}}
    create {${manifestHeader('v1', 'ConfigMap', 'a')}}
    POST v1/events {metadata: {name: a}, involvedObject: ${configMapRef}, reason: Synced, message: a, type: Normal,
      count: 1, source: {component: operator}, eventTime: null, reportingComponent: operator}
    STRATEGIC v1/events/a {count: 2}
    POST events.k8s.io/v1/events {metadata: {name: b}, regarding: ${configMapRef}, reason: Synced, note: b, type: Normal,
      action: Sync, eventTime: ${microTime}, reportingController: example.com/operator, reportingInstance: a}
    STRATEGIC events.k8s.io/v1/events/b {series: {count: 2, lastObservedTime: ${microTime}}}
    STRATEGIC events.k8s.io/v1/events/b {note: c}
    GET events.k8s.io/v1/events?fieldSelector=regarding.name%3Da
    GET v1/events table
    GET v1/events`,
  ),
  scriptedScenario(
    'operator-cache',
    `
    create [{${manifestHeader('v1', 'Secret', 'start')}}, {${manifestHeader('v1', 'Secret', 'a', 'labels: {app: a}')}}]
    MERGE v1/secrets/a ${acceptMetadata};g=meta.k8s.io;v=v1 {metadata: {labels: {app: b}}}
    MERGE v1/secrets/a quiet {metadata: {labels: {app: a}, finalizers: [example.com/a]}}
    GET v1/secrets?limit=1 ${acceptMetadata}List;g=meta.k8s.io;v=v1
    GET v1/secrets?resourceVersion=$VERSION(secrets/start)&resourceVersionMatch=Exact
    DELETE v1/secrets?labelSelector=app
    MERGE v1/secrets/a quiet {metadata: {finalizers: null}}
    watch secrets labelSelector=app%3Da&resourceVersion=$VERSION(secrets/start)
    watch secrets fieldSelector=metadata.name%3Dstart`,
  ),
  scriptedScenario(
    'operator-applied-spec',
    `
    ${installCrd(
      generatedSchema(`size: {type: integer}, name: {type: string}, enabled: {type: boolean}, tags: {type: object,
      additionalProperties: {type: string}}`),
    )}
    APPLY ${thingsPath}/a?fieldManager=a {${thingHeader()}, spec: {size: '1'}}
    APPLY ${thingsPath}/a?fieldManager=a {${thingHeader()}, spec: {name: 1.5}}
    APPLY ${thingsPath}/a?fieldManager=a {${thingHeader()}, spec: {enabled: 'true'}}
    APPLY ${thingsPath}/a?fieldManager=a {${thingHeader()}, spec: {tags: [a]}}
    APPLY ${thingsPath}/a?fieldManager=a {${nullTimestampHeader}, spec: {size: 1, tags: {a: a}}, status: {conditions: null}}
    APPLY ${thingsPath}/a?fieldManager=a&dryRun=All {${thingHeader()}, spec: {size: null, tags: {a: a}}}
    APPLY ${thingsPath}/a?fieldManager=a&dryRun=All {${thingHeader()}, spec: {size: 1, tags: {}}}
    APPLY ${thingsPath}/a?fieldManager=a&dryRun=All {${thingHeader()}, spec: {size: 1}}
    APPLY ${thingsPath}/a?fieldManager=a&dryRun=All {${thingHeader()}, spec: {}}
    APPLY ${thingsPath}/a?fieldManager=a&dryRun=All {${thingHeader()}}
    APPLY ${thingsPath}/a/status?fieldManager=a {${thingHeader()}, status: {conditions: [{type: Ready, status: 'True'}]}}
    APPLY ${thingsPath}/a/status?fieldManager=a&dryRun=All {${thingHeader()}, status: {conditions: []}}
    APPLY ${thingsPath}/a/status?fieldManager=a&dryRun=All {${thingHeader()}}`,
  ),
];
