// Valid fragments from which validate-rules.test.ts builds its objects.

export const template = {
  metadata: { labels: { a: 'b' } },
  spec: { containers: [{ name: 'c', image: 'i' }] },
};
export const jobPodTemplate = { spec: { containers: [{ name: 'c', image: 'i' }], restartPolicy: 'Never' } };
export const selector = { matchLabels: { a: 'b' } };
export const scaleTarget = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' };
export const storageRequest = { resources: { requests: { storage: '1Gi' } } };
const rules = [{ apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] }];
export const webhook = {
  name: 'a.b.c',
  clientConfig: { url: 'https://h/x' },
  sideEffects: 'None',
  admissionReviewVersions: ['v1'],
  rules,
};
export const crdVersion = {
  name: 'v1',
  served: true,
  storage: true,
  schema: { openAPIV3Schema: { type: 'object' } },
};
export const crdSpec = {
  group: 'e.com',
  scope: 'Cluster',
  names: { plural: 'xs', kind: 'X' },
  versions: [crdVersion],
};
export const encodedCsr = Buffer.from(
  '-----BEGIN CERTIFICATE REQUEST-----\nAA==\n-----END CERTIFICATE REQUEST-----\n',
).toString('base64');
export const volumeSpec = {
  capacity: { storage: '1Gi' },
  accessModes: ['ReadWriteOnce'],
  hostPath: { path: '/d' },
};
export const ingressSpecWith = (pathOverrides: object) => ({
  rules: [
    {
      http: {
        paths: [
          {
            path: '/',
            pathType: 'Prefix',
            backend: { service: { name: 's', port: { number: 1 } } },
            ...pathOverrides,
          },
        ],
      },
    },
  ],
});
