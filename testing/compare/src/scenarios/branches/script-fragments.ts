// Fragments shared by the scenario scripts in this folder. ../api/script.ts describes the step notation. $NS
// is the namespace of the scenario. `quiet` omits the body of a successful response. `settle` waits until
// objects stop changing.

export const rbacPath = '/apis/rbac.authorization.k8s.io/v1';
export const csrsPath = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
export const mirrorAnnotation = 'annotations: {kubernetes.io/config.mirror: a}';
export const pvcSpec = (size: string) =>
  `accessModes: [ReadWriteOnce], resources: {requests: {storage: ${size}}}`;

/** A certificate request of `CN=a`. */
export const encodedCsr = btoa(`-----BEGIN CERTIFICATE REQUEST-----
MIGLMD8CAQAwDDEKMAgGA1UEAwwBYTAqMAUGAytlcAMhAKng5j35k4fOj95pJhvRPPB6yXhAa14Q7PKN4s/rKRKWoAAwBQYD
K2VwA0EAbK+Aa30deVWSNDZvUsXjZErQGorzg/kPEH/g77pwCYchSDH4UjoTbGBMQpCcfeR2RyA4mNqBMY+xJgFeXY5XBw==
-----END CERTIFICATE REQUEST-----
`);

/** Returns the inline YAML of a pod that is never scheduled. */
export const podYaml = (spec = '', container = '', metadata = 'name: a') =>
  `{spec: {${spec && `${spec}, `}containers: [{${container && `${container}, `}name: c, image: i}], schedulerName: none,
        automountServiceAccountToken: false}, metadata: {${metadata}}}`;

export const dryRunPod = (...parts: Parameters<typeof podYaml>) =>
  `POST v1/pods?dryRun=All ${podYaml(...parts)}`;

/** Returns steps that grant the user all verbs on the resources. */
export const grantAllVerbs = (user: string, resources: string) =>
  `POST ${rbacPath}/clusterroles quiet {metadata: {name: $NS}, rules: [{apiGroups: ['*'], verbs: ['*'], resources: [${resources}]}]}
    POST ${rbacPath}/clusterrolebindings quiet {metadata: {name: $NS}, roleRef: {kind: ClusterRole, name: $NS}, subjects:
      [{kind: User, name: '${user}'}]}
    settle`;
