import t from 'tap';
import {
  commonNameAttribute,
  createCsr,
  encodeInAllStringTypes,
  encodeTlv,
  organizationAttribute,
} from '../auth/certificate-requests.js';
import { type ApiResult, eventually, startReadyServer } from '../harness.js';

const defaultNamespacePath = '/api/v1/namespaces/default';
const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };
const makeContainer = (overrides: object = {}) => ({ name: 'c', image: 'i:1', ...overrides });
const makePod = (name: string, spec: object = {}, containerFields: object = {}) => ({
  metadata: { name },
  spec: { containers: [makeContainer(containerFields)], ...spec },
});
const codeAndMessage = (response: ApiResult) => `${response.code} ${response.at('message')}`;

t.test('admission', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const create = async (path: string, body: object) => {
    const response = await call('POST', path, { body });
    t.equal(response.code, 201, codeAndMessage(response));
    return response;
  };
  const dryRun = { dryRun: 'All' };
  const podsPath = (namespace = 'default') => `/api/v1/namespaces/${namespace}/pods`;
  const createNamespace = async (name: string, labels: object = {}) => {
    await create('/api/v1/namespaces', { metadata: { name, labels } });
    await create(`/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: 'default' } });
  };

  t.test('a new cluster has the default classes, service accounts and flow control objects', async (t) => {
    const priorityClassesPath = '/apis/scheduling.k8s.io/v1/priorityclasses';
    // `at()` reads a field of the response body by its dotted path.
    t.equal((await call('GET', `${priorityClassesPath}/system-node-critical`)).at('value'), 2_000_001_000);
    t.equal((await call('GET', `${defaultNamespacePath}/serviceaccounts/default`)).code, 200);
    const flowControlPath = '/apis/flowcontrol.apiserver.k8s.io/v1';
    await eventually('the default FlowSchemas exist', async () => {
      const { json } = await call('GET', `${flowControlPath}/flowschemas`);
      return (
        JSON.stringify(json).split('"FlowSchema"').length >= 13 || JSON.stringify(json).includes('catch-all')
      );
    });
    await eventually(
      'the exempt priority level exists',
      async () => (await call('GET', `${flowControlPath}/prioritylevelconfigurations/exempt`)).code === 200,
    );
  });

  t.test('LimitRanger sets defaults, and enforces minimum, maximum and ratio', async (t) => {
    await createNamespace('limited');
    const limits = [
      {
        type: 'Container',
        default: { cpu: '500m' },
        defaultRequest: { cpu: '100m', memory: '10Mi' },
        min: { memory: '4Mi' },
        max: { cpu: '1', memory: '1Gi' },
        maxLimitRequestRatio: { cpu: '5' },
      },
      { type: 'Pod', max: { cpu: '1500m' } },
      { type: 'PersistentVolumeClaim', min: { storage: '1Gi' }, max: { storage: '2Gi' } },
    ];
    await create('/api/v1/namespaces/limited/limitranges', { metadata: { name: 'l' }, spec: { limits } });
    await eventually('admission has seen the LimitRange', async () => {
      const response = await call('POST', podsPath('limited'), { body: makePod('a'), query: dryRun });
      return response.at('metadata.annotations') !== undefined;
    });
    const createResponse = await call('POST', podsPath('limited'), { body: makePod('a') });
    t.match(createResponse.at('metadata.annotations'), {
      'kubernetes.io/limit-ranger':
        'LimitRanger plugin set: cpu, memory request for container c; cpu, memory limit for container c',
    });
    t.match(createResponse.at('status.qosClass'), 'Burstable', 'the QoS class reflects the defaults');
    const tryCreatePod = async (requests: object, containerLimits: object) =>
      codeAndMessage(
        await call('POST', podsPath('limited'), {
          body: makePod('x', {}, { resources: { requests, limits: containerLimits } }),
        }),
      );
    t.equal(
      await tryCreatePod({ cpu: '1', memory: '1Mi' }, { cpu: '2', memory: '2Mi' }),
      '403 pods "x" is forbidden: [minimum memory usage per Container is 4Mi, but request is 1Mi, maximum cpu usage per Container is 1, but limit is 2, maximum cpu usage per Pod is 1500m, but limit is 2]',
    );
    t.equal(
      await tryCreatePod({ cpu: '100m' }, { cpu: '600m' }),
      '403 pods "x" is forbidden: cpu max limit to request ratio per Container is 5, but provided ratio is 6.000000',
    );
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '3Gi' } } };
    const claimsPath = '/api/v1/namespaces/limited/persistentvolumeclaims';
    t.equal(
      codeAndMessage(await call('POST', claimsPath, { body: { metadata: { name: 'x' }, spec: claim } })),
      '403 persistentvolumeclaims "x" is forbidden: maximum storage usage per PersistentVolumeClaim is 2Gi, but request is 3Gi',
    );
  });

  t.test('the ServiceAccount plugin checks the account, and adds its token and pull secrets', async (t) => {
    t.equal(
      codeAndMessage(
        await call('POST', podsPath(), { body: makePod('x', { serviceAccountName: 'nobody' }) }),
      ),
      '403 pods "x" is forbidden: error looking up service account default/nobody: serviceaccount "nobody" not found',
    );
    const annotations = { 'kubernetes.io/enforce-mountable-secrets': 'true' };
    const metadata = { name: 'puller', annotations };
    await create(`${defaultNamespacePath}/serviceaccounts`, {
      metadata,
      imagePullSecrets: [{ name: 'key' }],
      secrets: [{ name: 's' }],
    });
    const createResponse = await call('POST', podsPath(), {
      body: makePod('pulls', { serviceAccountName: 'puller' }),
    });
    t.strictSame(createResponse.at('spec.imagePullSecrets'), [{ name: 'key' }]);
    const [{ name = '' } = {}] = createResponse.at('spec.volumes') as { name?: string }[];
    t.match(name, /^kube-api-access-[a-z0-9]{5}$/);
    t.match(createResponse.at('spec.volumes.0.projected.sources.0'), {
      serviceAccountToken: { path: 'token' },
    });
    t.match(createResponse.at('spec.containers.0.volumeMounts'), [
      { name, mountPath: '/var/run/secrets/kubernetes.io/serviceaccount', readOnly: true },
    ]);
    const tokenlessPod = await call('POST', podsPath(), {
      body: makePod('silent', { automountServiceAccountToken: false }),
    });
    t.equal(tokenlessPod.at('spec.volumes'), undefined);
    const volumes = [{ name: 'v', secret: { secretName: 'other' } }];
    t.match(
      codeAndMessage(
        await call('POST', podsPath(), { body: makePod('x', { serviceAccountName: 'puller', volumes }) }),
      ),
      /^403 .* does not reference that secret/,
    );
  });

  t.test('the Priority plugin applies the default class, and rejects invalid priorities', async (t) => {
    const priorityClassesPath = '/apis/scheduling.k8s.io/v1/priorityclasses';
    const lowPriorityClass = {
      metadata: { name: 'low' },
      value: -5,
      globalDefault: true,
      preemptionPolicy: 'Never',
    };
    await create(priorityClassesPath, lowPriorityClass);
    await eventually('the default class', async () => {
      const response = await call('POST', podsPath(), { body: makePod('x'), query: dryRun });
      return (
        response.at('spec.priorityClassName') === 'low' && response.at('spec.preemptionPolicy') === 'Never'
      );
    });
    t.equal(
      codeAndMessage(
        await call('POST', priorityClassesPath, {
          body: { ...lowPriorityClass, metadata: { name: 'again' } },
        }),
      ),
      '403 priorityclasses.scheduling.k8s.io "again" is forbidden: PriorityClass low is already marked as default. Only one default can exist',
    );
    const tryCreatePod = async (spec: object) =>
      codeAndMessage(await call('POST', podsPath(), { body: makePod('x', spec) }));
    t.equal(
      await tryCreatePod({ priorityClassName: 'none' }),
      '403 pods "x" is forbidden: no PriorityClass with name none was found',
    );
    t.equal(
      await tryCreatePod({ priority: 7 }),
      '403 pods "x" is forbidden: the integer value of priority (7) must not be provided in pod spec; priority admission controller computed -5 from the given PriorityClass name',
    );
    await call('DELETE', `${priorityClassesPath}/low`);
    await eventually('admission no longer applies the deleted class', async () => {
      const response = await call('POST', podsPath(), { body: makePod('x'), query: dryRun });
      return response.at('spec.priority') === 0;
    });
  });

  t.test('admission applies StorageClasses, IngressClasses and RuntimeClasses', async (t) => {
    const storageClassesPath = '/apis/storage.k8s.io/v1/storageclasses';
    const standardClass = await call('GET', `${storageClassesPath}/standard`);
    t.strictSame(standardClass.at('metadata.annotations'), {
      'storageclass.kubernetes.io/is-default-class': 'true',
    });
    t.equal(standardClass.at('provisioner'), 'kubelab.dev/local', 'a new cluster has a default class');
    await call('DELETE', `${storageClassesPath}/standard`);
    const defaultAnnotation = (group: string) => ({ [`${group}.kubernetes.io/is-default-class`]: 'true' });
    await create(storageClassesPath, {
      metadata: { name: 'std', annotations: defaultAnnotation('storageclass') },
      provisioner: 'p',
      allowVolumeExpansion: true,
    });
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    const claimsPath = `${defaultNamespacePath}/persistentvolumeclaims`;
    await eventually('the default class', async () => {
      const response = await call('POST', claimsPath, {
        body: { metadata: { name: 'x' }, spec },
        query: dryRun,
      });
      return response.at('spec.storageClassName') === 'std';
    });
    const claim = await create(claimsPath, { metadata: { name: 'data' }, spec });
    t.strictSame(claim.at('metadata.finalizers'), ['kubernetes.io/pvc-protection']);
    const body = { spec: { resources: { requests: { storage: '2Gi' } } } };
    t.match(
      codeAndMessage(await call('PATCH', `${claimsPath}/data`, { body, headers: mergePatchHeaders })),
      /^4\d\d .*forbidden|immutable/i,
    );
    await call('PATCH', `${claimsPath}/data/status`, {
      body: { status: { phase: 'Bound' } },
      headers: mergePatchHeaders,
    });
    t.equal(
      (await call('PATCH', `${claimsPath}/data`, { body, headers: mergePatchHeaders })).code,
      200,
      'a bound PVC can be expanded',
    );

    const networkingPath = '/apis/networking.k8s.io/v1';
    const metadata = { name: 'web', annotations: defaultAnnotation('ingressclass') };
    await create(`${networkingPath}/ingressclasses`, { metadata, spec: { controller: 'e.com/c' } });
    const ingress = {
      metadata: { name: 'x' },
      spec: { defaultBackend: { service: { name: 's', port: { number: 80 } } } },
    };
    await eventually('admission applies the default IngressClass', async () => {
      const response = await call('POST', `${networkingPath}/namespaces/default/ingresses`, {
        body: ingress,
        query: dryRun,
      });
      return response.at('spec.ingressClassName') === 'web';
    });

    const runtimeClassesPath = '/apis/node.k8s.io/v1/runtimeclasses';
    const overhead = { podFixed: { memory: '10Mi' } };
    const scheduling = { nodeSelector: { sandbox: 'yes' } };
    await create(runtimeClassesPath, { metadata: { name: 'vm' }, handler: 'vm', overhead, scheduling });
    const vmPod = await call('POST', podsPath(), { body: makePod('vm', { runtimeClassName: 'vm' }) });
    t.match(vmPod.at('spec'), { overhead: { memory: '10Mi' }, nodeSelector: { sandbox: 'yes' } });
    t.equal(
      codeAndMessage(await call('POST', podsPath(), { body: makePod('x', { runtimeClassName: 'none' }) })),
      '403 pods "x" is forbidden: pod rejected: RuntimeClass "none" not found',
    );
    t.equal((await call('GET', `${runtimeClassesPath}/process`)).code, 404, 'no class runs host processes');
  });

  t.test('PodSecurity rejects and warns as configured by the labels of the namespace', async (t) => {
    const modeLabel = (mode: string) => `pod-security.kubernetes.io/${mode}`;
    await createNamespace('strict', {
      [modeLabel('enforce')]: 'baseline',
      [modeLabel('warn')]: 'restricted',
    });
    const rejectedResponse = await call('POST', podsPath('strict'), {
      body: makePod('x', { hostNetwork: true, hostPID: true }, { securityContext: { privileged: true } }),
    });
    t.equal(
      codeAndMessage(rejectedResponse),
      '403 pods "x" is forbidden: violates PodSecurity "baseline:latest": host namespaces (hostNetwork=true, hostPID=true), privileged (container "c" must not set securityContext.privileged=true)',
    );
    const warnedResponse = await call('POST', podsPath('strict'), { body: makePod('y') });
    t.equal(warnedResponse.code, 201);
    const warning = [
      'would violate PodSecurity "restricted:latest": allowPrivilegeEscalation != false',
      '(container "c" must set securityContext.allowPrivilegeEscalation=false), unrestricted capabilities',
      '(container "c" must set securityContext.capabilities.drop=["ALL"]), runAsNonRoot != true',
      '(pod or container "c" must set securityContext.runAsNonRoot=true), seccompProfile',
      '(pod or container "c" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")',
    ].join(' ');
    t.equal(warnedResponse.headers.warning, `299 - ${JSON.stringify(warning)}`);
    const template = { metadata: { labels: { a: 'b' } }, spec: { containers: [makeContainer()] } };
    const deployment = { metadata: { name: 'd' }, spec: { selector: { matchLabels: { a: 'b' } }, template } };
    const createResponse = await call('POST', '/apis/apps/v1/namespaces/strict/deployments', {
      body: deployment,
    });
    t.equal(createResponse.code, 201);
    t.match(createResponse.headers.warning, /would violate PodSecurity/, 'a workload gets only a warning');
    const enforceResponse = await call('PATCH', '/api/v1/namespaces/strict', {
      body: { metadata: { labels: { [modeLabel('enforce')]: 'restricted' } } },
      headers: mergePatchHeaders,
    });
    const [summaryWarning, podWarning] = [
      'existing pods in namespace "strict" violate the new PodSecurity enforce level "restricted:latest"',
      'y: allowPrivilegeEscalation != false, unrestricted capabilities, runAsNonRoot != true, seccompProfile',
    ];
    t.equal(
      enforceResponse.headers.warning,
      `299 - ${JSON.stringify(summaryWarning)}, 299 - ${JSON.stringify(podWarning)}`,
    );
    t.match(
      codeAndMessage(
        await call('POST', '/api/v1/namespaces', {
          body: { metadata: { name: 'z', labels: { [modeLabel('warn')]: 'no' } } },
        }),
      ),
      '422 Namespace "z" is invalid: metadata.labels[pod-security.kubernetes.io/warn]: Invalid value: "no": must be one of privileged, baseline, restricted',
    );
  });

  t.test('client certificate requests for privileged groups and component names are refused', async (t) => {
    const path = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
    const submitCsr = async (request: string, signer = 'kube-apiserver-client') => {
      const spec = { request: Buffer.from(request).toString('base64'), usages: ['client auth'] };
      const body = {
        metadata: { generateName: 'x' },
        spec: { ...spec, signerName: `kubernetes.io/${signer}` },
      };
      return codeAndMessage(await call('POST', path, { body, query: { dryRun: 'All' } }));
    };
    const rejectedGroupPattern =
      /^403 .* is forbidden: use of kubernetes.io\/kube-apiserver-client signer with (\S+) group is not allowed$/;
    const mastersGroup = 'system:masters';
    for (const [type, name] of Object.entries(encodeInAllStringTypes(mastersGroup)))
      t.equal(
        rejectedGroupPattern.exec(await submitCsr(createCsr([[organizationAttribute(name)]]).pem))?.[1],
        mastersGroup,
        type,
      );
    // 0x0c is the DER tag of a UTF8String.
    const groupAttribute = (name: string) => organizationAttribute(encodeTlv(0x0c, Buffer.from(name)));
    // Each row has a CSR subject (a list of attribute sets) and the group for which it is rejected, if any.
    for (const [subject, expected] of [
      [[[groupAttribute('a')], [groupAttribute(mastersGroup)]], mastersGroup],
      [[[groupAttribute('a'), groupAttribute(mastersGroup)]], mastersGroup],
      [[[groupAttribute('kubelab:apiservers')]], 'kubelab:apiservers'],
      [[[groupAttribute('kubelab:operators')]], 'kubelab:operators'],
      [[[groupAttribute('developers')], [groupAttribute('system:masters,x')]], undefined],
      [[], undefined],
    ] as const)
      t.equal(rejectedGroupPattern.exec(await submitCsr(createCsr(subject).pem))?.[1], expected);
    for (const [name, expected] of [
      ['dashboard-0', /^403 .* with the user name dashboard-0 is not allowed$/],
      ['apiserver-0', /^403 .* with the user name apiserver-0 is not allowed$/],
      ['kubelab:chaos-0', /^403 .* with the user name kubelab:chaos-0 is not allowed$/],
      ['kubelab:history', /^403 .* with the user name kubelab:history is not allowed$/],
      ['dashboard-user', /^(?!403)/],
    ] as const)
      t.match(
        await submitCsr(createCsr([[groupAttribute('developers')], [commonNameAttribute(name)]]).pem),
        expected,
      );
    const malformedPem = '-----BEGIN CERTIFICATE REQUEST-----\nAA==\n-----END CERTIFICATE REQUEST-----\n';
    t.match(await submitCsr(malformedPem), /^422 .* cannot read the certificate request/);
    // 0x1a is the DER tag of a VisibleString, which is not accepted in a subject.
    const unreadablePem = createCsr([
      [organizationAttribute(encodeTlv(0x1a, Buffer.from(mastersGroup)))],
    ]).pem;
    t.match(await submitCsr(unreadablePem), /^403 .* is forbidden: failed to parse CSR$/);
    const kubeletResult = await submitCsr(
      createCsr([[groupAttribute('system:nodes')]]).pem,
      'kube-apiserver-client-kubelet',
    );
    t.notMatch(kubeletResult, /forbidden/, 'the restriction does not apply to the kubelet signer');
  });
});
