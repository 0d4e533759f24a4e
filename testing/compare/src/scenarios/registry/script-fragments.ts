// Script fragments that create and change the CRD of the test kind Thing. ../api/script.ts describes the step
// notation. $NS is the namespace of the scenario. $CLIENT is the test webhook's clientConfig. `condition`,
// `settle` and `gone` are steps that wait.

import { crdPrefix, crdsPath } from '../api/custom.js';

export const crdPath = `${crdsPath}/things.$NS.io`;
export const freeFormSchema = 'type: object, x-kubernetes-preserve-unknown-fields: true';
export const headerOfThing = (name: string, version = 'v1') =>
  `apiVersion: $NS.io/${version}, kind: Thing, metadata: {name: ${name}}`;

/** Returns a CRD version whose spec has these properties. v1 is the storage version. */
export const crdVersion = (name: string, properties: string, extraFields = '') =>
  `{name: ${name}, served: true, storage: ${name === 'v1'}, schema: {openAPIV3Schema: {type: object, properties: ` +
  `{status: {${freeFormSchema}}, spec: {type: object, properties: {${properties}}}}}}, ${extraFields}}`;

/** The JSON pointer to the schema of a version's spec. */
export const specPointer = (versionIndex: number) =>
  `/spec/versions/${versionIndex}/schema/openAPIV3Schema/properties/spec`;

/** Steps that create the Thing CRD, for a script that is indented by four spaces. */
export const createCrd = (versions: string, extraFields = '') =>
  `POST ${crdsPath} quiet {${crdPrefix}, versions: [${versions}], ${extraFields}}}
    condition customresourcedefinitions/things.$NS.io Established
    settle`;

export const patchCrd = (operations: string) => `JSON ${crdPath} quiet [${operations}]\n    settle`;
export const deleteCrd = `DELETE ${crdPath} quiet\n    gone customresourcedefinitions/things.$NS.io`;
export const joinSteps = (steps: readonly string[]) => steps.join('\n    ');

/** Assumes that the CRD lists the versions v2 and v1, in this order. */
export const setStorageVersion = (name: string) =>
  patchCrd(
    `{op: add, path: /spec/versions/0/storage, value: ${name === 'v2'}}, {op: add, path: /spec/versions/1/storage, value: ${name === 'v1'}}`,
  );

export const webhookConversion =
  'conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: $CLIENT}}';

/** The response of a conversion webhook: `address` in v1 is `host` in v2. */
export function convertThings({
  objects = [],
  desiredAPIVersion: apiVersion = '',
}: {
  objects?: readonly object[];
  desiredAPIVersion?: string;
}): object {
  const convertedJson = JSON.stringify(objects.map((object) => ({ ...object, apiVersion }))).replace(
    /"(address|host)":/g,
    apiVersion.endsWith('v1') ? '"address":' : '"host":',
  );
  return { result: { status: 'Success' }, convertedObjects: JSON.parse(convertedJson) };
}
