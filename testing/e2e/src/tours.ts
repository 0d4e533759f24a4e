// The commands that the README and docs/start/tour.md show, with their expected output. End-to-end tests run
// them.

/** A documented shell command, without its trailing comment, and its expected result. */
export interface Step {
  readonly command: string;
  /** Matches standard output followed by standard error. */
  readonly outputPattern: RegExp;
  /** Default: 0. */
  readonly exitCode?: number;
  /** The expected output takes a few seconds to appear, so a reader would repeat the command. */
  readonly mayRetry?: true;
}

const noOutput = /^$/;
const twoReadyNodes = /node-1 +Ready .*\nnode-2 +Ready /;

export const npmStartSteps: readonly Step[] = [
  { command: 'npm start -- --detach', outputPattern: /login\?token=/ },
  { command: 'export KUBECONFIG=$PWD/.kubelab/kubeconfig', outputPattern: noOutput },
  { command: 'kubectl get nodes', outputPattern: twoReadyNodes },
];

/** This command stays in the foreground. Its output ends with the login link and the next commands. */
export const composeUp: Step = {
  command: 'docker compose up --build',
  outputPattern: /http:\/\/127\.0\.0\.1:6499\/login\?token=[\s\S]*\.\/kubelab /,
};

export const afterComposeUp: readonly Step[] = [
  { command: './kubelab kubectl get nodes', outputPattern: twoReadyNodes },
];

const leaderKillSteps: readonly Step[] = [
  { command: 'docker compose kill "$(./kubelab which leader)"', outputPattern: /etcd-raft-\d/ },
  {
    command: './kubelab trace --incident last',
    outputPattern: / > .*RequestVote[\s\S]*first successful write/,
    mayRetry: true,
  },
  { command: './kubelab incidents last', outputPattern: /etcd-raft-\d \(the leader\)/, mayRetry: true },
  { command: 'docker compose start', outputPattern: /etcd-raft-\d/ },
];

/** This command stays in the foreground. The pattern matches its output after the node failure. */
export const liveClient: Step = {
  command: './kubelab services nginx --probe',
  outputPattern: /nginx-[\s\S]*-- incident \d+: .*(machine|node)-1[\s\S]*-- outage: [\s\S]*nginx-/,
};

const nodeFailureSteps: readonly Step[] = [
  {
    command: './kubelab dashboard',
    outputPattern:
      /^http:\/\/127\.0\.0\.1:6499\/login\?token=\S+\nThis link signs you in as kubernetes-admin:\n$/,
  },
  { command: './kubelab kubectl cordon node-2', outputPattern: /^node\/node-2 cordoned\n$/ },
  {
    command: './kubelab kubectl create deployment nginx --image=nginx',
    outputPattern: /^deployment.apps\/nginx created\n$/,
  },
  {
    command: './kubelab kubectl expose deployment nginx --port=80 --type=NodePort',
    outputPattern: /^service\/nginx exposed\n$/,
  },
  { command: './kubelab kubectl rollout status deployment/nginx', outputPattern: /successfully rolled out/ },
  { command: './kubelab kubectl uncordon node-2', outputPattern: /^node\/node-2 uncordoned\n$/ },
  { command: 'curl http://127.0.0.1:30081/', outputPattern: /Welcome to nginx!/, mayRetry: true },
  liveClient,
  { command: 'docker compose kill machine-1', outputPattern: /machine-1/ },
  {
    command: './kubelab status',
    outputPattern:
      /(?=[\s\S]*running +leader)(?=[\s\S]*node-1 +(stopped|restarting))[\s\S]*docker compose start .*machine-1/,
    exitCode: 1,
    mayRetry: true,
  },
  {
    command: './kubelab incidents last',
    outputPattern:
      /node-1[\s\S]*client\s+operations\s+failed[\s\S]*Recovered after[\s\S]* declares node-1 lost[\s\S]* evicts pod /,
    mayRetry: true,
  },
  {
    command: './kubelab trace deployment/nginx',
    outputPattern: /toleration[\s\S]*Time spent/,
    mayRetry: true,
  },
  { command: './kubelab logs deployment/nginx', outputPattern: /nginx-.*"GET \/ HTTP/, mayRetry: true },
  { command: 'docker compose start', outputPattern: /machine-1/ },
  { command: './kubelab status', outputPattern: /6443 is ready/, mayRetry: true },
];

export const dockerTour: readonly Step[] = [...leaderKillSteps, ...nodeFailureSteps];

/** The commands of docs/start/tour.md. */
export const tourSteps: readonly Step[] = [
  {
    command: './kubelab kubectl apply -f examples/echo.yaml',
    outputPattern: /deployment.apps\/echo created/,
  },
  { command: './kubelab kubectl rollout status deployment/echo', outputPattern: /successfully rolled out/ },
  {
    command: './kubelab kubectl get pods -o wide',
    outputPattern: /(echo-\S+ +1\/1 +Running .* node-\d [\s\S]*){3}/,
  },
  { command: 'curl http://127.0.0.1:30080/', outputPattern: /"pod":"echo-/ },
  {
    command: './kubelab status',
    outputPattern: /etcd-raft-\d +running +leader[\s\S]* is ready/,
    mayRetry: true,
  },
  {
    command: './kubelab kill leader',
    outputPattern: /killed\n[\s\S]* leads after [\s\S]*is ready after[\s\S]*incident \d+: /,
  },
  { command: './kubelab pause apiserver-0', outputPattern: /^apiserver-0 paused\n/ },
  { command: './kubelab resume apiserver-0', outputPattern: /^apiserver-0 resumed\n/ },
  {
    command: './kubelab kill node-1 --whole-node',
    outputPattern: /^node-1 and kube-proxy-1.* killed\n/,
  },
  {
    command: './kubelab start node-1 --whole-node',
    outputPattern: /^node-1 and kube-proxy-1.* started\n/,
  },
  { command: './kubelab chaos inject partition leader / etcd-raft', outputPattern: /partition/ },
  { command: './kubelab chaos heal', outputPattern: /healed/ },
  {
    command: './kubelab incidents',
    outputPattern: /\(the leader\) was killed[\s\S]*partition/,
    mayRetry: true,
  },
  { command: './kubelab incidents last --save incident.html', outputPattern: /incident\.html/ },
  {
    command: './kubelab logs etcd-raft --grep leader',
    outputPattern: /etcd-raft-\d.*leader/,
    mayRetry: true,
  },
  { command: './kubelab trace deployment/echo', outputPattern: /controller-manager/ },
  {
    command: './kubelab trace apply -f examples/web.yaml',
    outputPattern: /scheduler-\d[\s\S]*node-\d/,
  },
  { command: './kubelab why web', outputPattern: /node-1[\s\S]*node-2|node-2[\s\S]*node-1/ },
  { command: './kubelab why web --to service/echo:80', outputPattern: /echo/ },
  { command: './kubelab trace --limit 20', outputPattern: / > / },
  { command: 'eval "$(./kubelab env etcdctl)"', outputPattern: noOutput },
  { command: 'etcdctl endpoint status -w table', outputPattern: /(https:\/\/127\.0\.0\.1:\d+ [\s\S]*){3}/ },
  { command: 'etcdctl get /registry/core/pods --prefix --keys-only', outputPattern: /\/default\/echo-/ },
];

/** Rewrites a step's command for the user's own kubectl. */
export function toLocalStep(step: Step): Step {
  const command = step.command.replace('./kubelab kubectl', 'kubectl');
  return { ...step, command };
}

/** All commands in the `sh` blocks of README and docs/start/tour.md, in their order. */
export const readmeSteps: readonly Step[] = [
  composeUp,
  ...afterComposeUp,
  ...leaderKillSteps,
  ...npmStartSteps,
  ...nodeFailureSteps,
  ...tourSteps,
];
