/**
 * Generates cases that compare the built-in kubectl with the stock kubectl. For every verb of the built-in
 * kubectl, they cover each value of each flag, and each pair of flags.
 */
import { commandNameOf, commonFlags, verbs } from '@kubelab/kubectl';
import { type Case, parseCase } from './contract.js';

/**
 * The default arguments of each verb. `<...>` marks the target objects: they are omitted if the case uses
 * `-f`, and only the object name is omitted if the case uses a selector. A flag that the case sets overrides
 * the same flag here.
 */
const verbArguments: readonly (readonly [verb: RegExp, line: string])[] = [
  [/^get$/, '<deploy>'],
  [/^(events|top .*|version|cluster-info|api-.*|auth whoami)$/, ''],
  [/^explain$/, 'deploy.spec.strategy'],
  [/^(apply|replace|diff)$/, '<--filename=two.yaml>'],
  [/^kustomize$/, 'overlay'],
  [/^(attach|certificate .*)$/, 'web'],
  [/^debug$/, 'web --image=busybox --attach=false -- a b'],
  [/^create token$/, 'default'],
  [/^create service externalname$/, 'new --external-name=a.example'],
  [/^create service /, 'new --tcp=80'],
  [/^create secret tls$/, 'new --cert=tls.crt --key=tls.key'],
  [/^create secret docker/, 'new --docker-username=a --docker-password=b'],
  [/^create poddisruptionbudget$/, 'new --selector=a=b --min-available=1'],
  [/^set serviceaccount$/, 'deploy web new'],
  [/^create$/, '<--filename=new.yaml>'],
  [/^(create deployment|create job)$/, 'new --image=busybox'],
  [/^run$/, 'new --image=busybox --pod-running-timeout=1s -- a b'],
  [/^create cronjob$/, 'new --image=busybox --schedule=@daily'],
  [/^create ingress$/, 'new --rule=/=web:80'],
  [/^create .*role$/, 'new --verb=get --resource=pods'],
  [/^create .*binding$/, 'new --clusterrole=view'],
  [/^create /, 'new'],
  [/^delete$/, '<pod web> --wait=false --timeout=1s'],
  [/^(logs|cordon|uncordon)$/, '< web>'],
  [/^drain$/, '< web> --ignore-daemonsets'],
  [/^exec$/, "db -- sh -c 'echo $WHO; cat'"],
  [/^scale$/, '<deploy web> --replicas=2'],
  [/^autoscale$/, 'deploy web --max=3'],
  [/^set (image|env)$/, '<deploy web> app=new'],
  [/^set resources$/, '<deploy web> --limits=cpu=2'],
  [/^set selector$/, 'svc front a=b'],
  [/^(label|annotate)$/, '<deploy web> app=web note=old more=x'],
  [/^patch$/, '<deploy web> --patch={"spec":{"replicas":2}}'],
  [/^rollout status$/, '<deploy web> --timeout=5s'],
  [/^wait$/, '<deploy web> --for=condition=Available --timeout=5s'],
  [/^taint$/, '<node web> new=a:NoSchedule'],
  [/^auth can-i$/, '<get pods>'],
  [/^(describe|edit|apply view-last-applied|expose|rollout .*)$/, '<deploy web>'],
];

/**
 * Space-separated test values, keyed by `VERB FLAG` or `FLAG`. The value `odd` is deliberately invalid. Cases
 * with two flags use only the first value of each, except that both --dry-run values are used.
 */
const flagValues: Readonly<Record<string, string>> = {
  namespace: 'other',
  as: 'ada',
  'dry-run': 'client server',
  output: 'yaml name',
  'get output':
    'yaml name json wide jsonpath={..image} custom-columns=N:metadata.name,L:.metadata.labels odd',
  'apply output': 'yaml name json jsonpath={.kind} wide',
  'delete output': 'name yaml',
  'api-resources output': 'wide name',
  filename: 'two.yaml new.yaml',
  'apply filename': 'new.yaml one.yaml,placed.yaml invalid.yaml marks.yaml folder absent',
  'create filename': 'folder two.yaml placed.yaml invalid.yaml',
  'expose filename': 'one.yaml',
  'edit filename': 'one.yaml',
  selector: 'app=web app=none',
  'top pod selector': 'app=db',
  'top node selector': 'kubernetes.io/os',
  'field-selector': 'metadata.name=db odd=1',
  'label-columns': 'app,a/b',
  'sort-by': 'cpu memory odd',
  'get sort-by': '.status.replicas metadata.name',
  raw: '/version',
  'events for': 'pod/web web',
  for: 'jsonpath={.spec.replicas}=1 jsonpath=.kind="Deployment" jsonpath={.spec} jsonpath={.spec}=1 jsonpath={..image}=old jsonpath={.kind}= odd',
  types: 'Warning normal,warning odd',
  timeout: '4s 5',
  'delete timeout': '2s',
  'pod-running-timeout': '2s',
  image: 'a.example/b/c_d:1 a,b',
  replicas: '0 -1 x',
  port: '81',
  'target-port': 'http 82',
  'from-literal': 'a=b=c a a/b=c',
  'from-file': 'folder key=one.yaml key=folder absent',
  'create secret generic type': 'a/b',
  'expose type': 'NodePort odd',
  'patch type': 'merge odd',
  patch: '{"metadata":{"labels":null}} {} {"spec":{"replicas":-1}}',
  rule: 'a.example/x*=web:http,tls=pass a.example/=web:80,tls /=web:80,tls odd',
  class: 'c',
  'default-backend': 'web:80 web',
  annotation: 'a=b',
  'create job from': 'cronjob/web',
  from: 'configmap/web secret/web',
  schedule: '@hourly odd',
  restart: 'Never odd',
  hard: 'pods=2,cpu=0.5 pods pods=x',
  scopes: 'NotTerminating',
  verb: 'list,get,list get,* odd',
  resource: 'deploy,pods/log,po,pods *.apps',
  'resource-name': 'a,b',
  role: 'reader',
  clusterrole: 'edit',
  user: 'a,b',
  group: 'g',
  serviceaccount: 'other:default odd',
  name: 'new',
  protocol: 'UDP',
  'cluster-ip': 'None',
  labels: 'a=b,c= a',
  env: 'B=b,c A=',
  'image-pull-policy': 'Never odd',
  cascade: 'foreground orphan odd',
  'grace-period': '5 0 -1',
  'drain grace-period': '0',
  container: 'side odd',
  containers: 's* odd',
  tail: '1 0 -2',
  since: '3h -1s',
  min: '2 0 9',
  max: '5 0',
  cpu: '50% 500 0.5 odd',
  'cpu-percent': '60',
  'set env prefix': 'P_',
  requests: 'cpu=0.5,memory=1024Mi cpu',
  limits: 'memory=1Gi',
  'to-revision': '1 3 9',
  subresource: 'log',
  kustomize: 'base',
  'apply kustomize': 'base overlay',
  'diff filename': 'new.yaml secret.yaml absent',
  validate: 'false warn odd',
  template: '{{.kind}}',
  'get subresource': 'status',
  'patch subresource': 'scale status',
  'patch-file': 'patch.yaml',
  'from-env-file': 'settings.env absent',
  'docker-username': 'ada',
  'docker-password': '<&>',
  'docker-email': 'a@a.example',
  'docker-server': 'a.example',
  cert: 'tls.crt one.yaml',
  key: 'tls.key one.yaml',
  tcp: '80:8080 80:http,81 odd',
  clusterip: 'None',
  'node-port': '30081',
  'external-name': 'b.example',
  'min-available': '50% 0 odd',
  'max-unavailable': '1',
  value: '100',
  description: 'text',
  'preemption-policy': 'Never',
  duration: '1h 1m',
  audience: 'a',
  'external-ip': '192.0.2.1',
  'session-affinity': 'ClientIP',
  annotations: 'a=b',
  overrides: '{"spec":{"nodeName":"web"}} {"spec":{"containers":[{"name":"a","image":"a"}]}}',
  'since-time': '2020-01-01T00:00:00Z 2999-01-01T00:00:00Z',
  'limit-bytes': '6',
  'debug image': 'other',
  'debug container': 'new side',
  target: 'app',
  'copy-to': 'new',
  'set-image': '*=new',
  profile: 'general netadmin sysadmin odd',
  'current-replicas': '1 7',
  revision: '2 9',
  'non-resource-url': '/logs/*',
  keys: 'a-key',
  'api-version': 'apps/v1',
  verbs: 'list,delete',
  'api-resources sort-by': 'name kind',
  'api-group': 'apps ',
};

/**
 * These flags have one implementation for all verbs, so no cases are generated for them (see
 * listed-cases.ts).
 */
const sharedFlags = /--(server=|help|as-group|v=|request-timeout)/;

function flagVariants(verbName: string, flag: string): string[] {
  const [, name = '', placeholder] = /--([\w-]+)(.*)/.exec(flag) ?? [];
  if (placeholder === '') return [`--${name}`, `--${name}=false`];
  const testValues = flagValues[`${verbName} ${name}`] ?? flagValues[name];
  if (testValues === undefined) throw new Error(`the comparison has no values for '${verbName} --${name}'`);
  return testValues.split(' ').map((value) => `--${name}=${value}`);
}

function buildCommandLine(verbName: string, flags: readonly string[]): string {
  const [, argumentTemplate] = verbArguments.find(([verb]) => verb.test(verbName)) ?? [];
  if (argumentTemplate === undefined) throw new Error(`the comparison has no arguments for '${verbName}'`);
  const hasFlag = (pattern: RegExp) => flags.some((flag) => pattern.test(flag));
  const isCanI = verbName === 'auth can-i';
  const adaptTargets = (targets: string) => {
    if (hasFlag(isCanI ? /^--list$/ : /^--(filename|kustomize|raw)=/)) return '';
    if (verbName === 'expose') return targets;
    return hasFlag(/^--(.*selector=|all$)/) ? targets.replace(/ \S+$/, '') : targets;
  };
  const defaultArguments = argumentTemplate
    .replace(/<(.*)>/, (_all, targets: string) => adaptTargets(targets))
    .replace(/(--[\w-]+)\S*/g, (whole, name: string) => (hasFlag(new RegExp(`^${name}(=|$)`)) ? '' : whole));
  return [verbName, ...flags, defaultArguments].join(' ').replace(/ +/g, ' ').trim();
}

/** Throws if a verb or a flag has no entry above. */
export function generateFlagCases(): Case[] {
  const lines = verbs.flatMap((verb) => {
    const verbName = commandNameOf(verb);
    const flags = [...verb.flags, ...commonFlags]
      .filter((flag) => !sharedFlags.test(flag))
      .map((flag) => flagVariants(verbName, flag));
    const pairableVariants = flags.map((variants) =>
      variants.filter((flag, index) => index === 0 || flag.startsWith('--dry-run')),
    );
    const pairs = pairableVariants.flatMap((firstVariants, index) =>
      firstVariants.flatMap((first) =>
        pairableVariants
          .slice(index + 1)
          .flat()
          .map((second) => [first, second]),
      ),
    );
    return [[], ...flags.flat().map((flag) => [flag]), ...pairs].map((chosenFlags) =>
      buildCommandLine(verbName, chosenFlags),
    );
  });
  return [...new Set(lines)].map(parseCase);
}
