// The container images that simulated pods can run. Each image is a set of files and of TypeScript programs
// that imitate the real ones.

import { type Image, imageName } from '@kubelab/kubelet/machine';
import { kill } from '../programs/basic.js';
import { commonPrograms } from '../programs/index.js';
import type { Program } from '../system/contract.js';
import { findProgram, runProgram } from '../system/task.js';
import { acceptOnlyServer, mysqld, pgIsReady, postgres, redisCli, redisServer } from './databases.js';
import { appServer, createNodeProgram, echoServer, httpGetScript, webServer } from './kubelab.js';
import { nginx } from './nginx.js';
import { nginxFiles } from './nginx-config.js';
import {
  agnhost,
  bootcampServer,
  busyServer,
  createEchoServer,
  failingServer,
  helloApp,
  hostnameServer,
  nodeHello,
  perl,
} from './samples.js';
import { mebibyte, waitForSigterm } from './serve.js';
import { stress } from './stress.js';
import { apache, apacheRoot, busyboxHttpd, httpEcho, python } from './web-servers.js';
import { webhookServer } from './webhook.js';

export interface SimulatedImage extends Image {
  readonly programs: ReadonlyMap<string, Program>;
  readonly files: Readonly<Record<string, string>>;
  /** The memory of a container that has allocated nothing. */
  readonly memoryBytes: number;
}

interface ImageDefinition
  extends Partial<Pick<SimulatedImage, 'entrypoint' | 'cmd' | 'optionsTo' | 'files' | 'user'>> {
  /** The programs that the image has besides `commonPrograms`. */
  readonly programs?: Readonly<Record<string, Program>>;
  readonly memoryMi?: number;
  /** The tags that exist. Default: all that look like a version. */
  readonly tags?: RegExp;
  /** The environment variable that is set to the tag's version, and the version to use for `latest`. */
  readonly version?: readonly [variable: string, latest: string];
}

const nodeScriptImage = (scripts: Readonly<Record<string, Program>>): ImageDefinition => ({
  entrypoint: ['node', 'server.mjs'],
  programs: { node: createNodeProgram(scripts) },
  memoryMi: 12,
});
// `optionsTo` is the program that receives the container's arguments if they begin with an option.
const shellImage: ImageDefinition = { cmd: ['sh'], optionsTo: ['sh'] };
const nodeImage: ImageDefinition = { entrypoint: ['node'], programs: { node: createNodeProgram({}) } };
const pauseImage: ImageDefinition = {
  entrypoint: ['pause'],
  programs: { pause: (task) => waitForSigterm(task) },
};
const serverImage = (name: string, program: Program): ImageDefinition => ({
  cmd: [name],
  optionsTo: [name],
  programs: { [name]: program },
  memoryMi: 4,
});
const nginxImage = (port: number): ImageDefinition => ({
  ...serverImage('nginx', nginx),
  files: nginxFiles(port),
  version: ['NGINX_VERSION', '1.29'],
});
const bootcampImage: ImageDefinition = {
  cmd: ['node', 'server.js'],
  programs: { node: createNodeProgram({ 'server.js': bootcampServer }) },
  files: {
    '/server.js':
      '// An emulated server: it responds on port 8080 with the name of its pod and its version.\n',
  },
  version: ['APP_VERSION', '1'],
  tags: /^v[12]$/,
  memoryMi: 12,
};
/**
 * The entrypoint runs its arguments as a command, or passes them to curl if the first argument is not a
 * program.
 */
const curlImage: ImageDefinition = {
  entrypoint: ['entrypoint.sh'],
  programs: {
    'entrypoint.sh': (task, args) =>
      runProgram(task, findProgram(task, args[0] ?? '') ? args : ['curl', ...args]),
  },
};
const fluentdImage = serverImage('fluentd', acceptOnlyServer(24_224));

const imageDefinitions: ReadonlyMap<string, ImageDefinition> = new Map(
  Object.entries<ImageDefinition>({
    'kubelab/app': nodeScriptImage({ 'server.mjs': appServer }),
    'kubelab/echo': nodeScriptImage({ 'server.mjs': echoServer, 'get.mjs': httpGetScript }),
    'kubelab/web': nodeScriptImage({ 'server.mjs': webServer }),
    'kubelab/webhook': nodeScriptImage({ 'server.mjs': webhookServer }),
    'kubelab/busybox': shellImage,
    'kubelab/node': nodeImage,
    node: nodeImage,
    nginx: nginxImage(80),
    'registry.k8s.io/nginx-slim': nginxImage(80),
    'nginxinc/nginx-unprivileged': { ...nginxImage(8080), user: '101' },
    'bitnami/nginx': { ...nginxImage(8080), user: '1001' },
    'wbitt/network-multitool': nginxImage(80),
    'praqma/network-multitool': nginxImage(80),
    'gcr.io/google-samples/kubernetes-bootcamp': bootcampImage,
    'gcr.io/k8s-minikube/kubernetes-bootcamp': bootcampImage,
    'jocatalin/kubernetes-bootcamp': bootcampImage,
    'gcr.io/google-samples/hello-app': {
      ...serverImage('hello-app', helloApp),
      version: ['APP_VERSION', '1.0'],
    },
    'gcr.io/google-samples/node-hello': serverImage('server', nodeHello),
    'registry.k8s.io/e2e-test-images/agnhost': { entrypoint: ['agnhost'], programs: { agnhost } },
    'registry.k8s.io/e2e-test-images/jessie-dnsutils': shellImage,
    'registry.k8s.io/echoserver': serverImage('server', createEchoServer(8080)),
    'registry.k8s.io/hpa-example': serverImage('apache2-foreground', busyServer),
    'registry.k8s.io/liveness': serverImage('server', failingServer),
    'registry.k8s.io/serve_hostname': serverImage('serve_hostname', hostnameServer),
    'registry.k8s.io/busybox': shellImage,
    'kicbase/echo-server': serverImage('server', createEchoServer(8080)),
    'traefik/whoami': serverImage('server', createEchoServer(80)),
    'nginxdemos/hello': {
      ...serverImage('server', createEchoServer(80)),
      tags: /^(latest|plain-text|0\.\d)$/,
    },
    'hello-world': { cmd: ['echo', 'Hello from Docker!'] },
    mysql: serverImage('mysqld', mysqld),
    mariadb: serverImage('mysqld', mysqld),
    mongo: serverImage('mongod', acceptOnlyServer(27_017)),
    memcached: serverImage('memcached', acceptOnlyServer(11_211)),
    fluentd: fluentdImage,
    'quay.io/fluentd_elasticsearch/fluentd': fluentdImage,
    perl: { ...shellImage, programs: { perl } },
    python: { ...shellImage, programs: { python, python3: python } },
    httpd: {
      cmd: ['httpd-foreground'],
      programs: { 'httpd-foreground': apache },
      files: { [`${apacheRoot}/index.html`]: '<html><body><h1>It works!</h1></body></html>\n' },
      memoryMi: 6,
      version: ['HTTPD_VERSION', '2.4'],
    },
    redis: {
      cmd: ['redis-server'],
      optionsTo: ['redis-server'],
      programs: { 'redis-server': redisServer, 'redis-cli': redisCli },
      memoryMi: 4,
    },
    postgres: {
      cmd: ['postgres'],
      optionsTo: ['postgres'],
      programs: { postgres, pg_isready: pgIsReady },
      memoryMi: 24,
    },
    busybox: { ...shellImage, programs: { httpd: busyboxHttpd } },
    alpine: shellImage,
    debian: shellImage,
    ubuntu: shellImage,
    bash: shellImage,
    centos: shellImage,
    'radial/busyboxplus': { ...shellImage, tags: /^(curl|latest)$/ },
    'alpine/curl': curlImage,
    'nicolaka/netshoot': shellImage,
    'curlimages/curl': { ...curlImage, user: '100' },
    'hashicorp/http-echo': { entrypoint: ['http-echo'], programs: { 'http-echo': httpEcho }, user: '65532' },
    'polinux/stress': { ...shellImage, programs: { stress } },
    pause: pauseImage,
    'registry.k8s.io/pause': { ...pauseImage, user: '65535' },
  }),
);

export function imageNames(): string[] {
  return [...imageDefinitions.keys()];
}

/**
 * Matches one dash-separated part of a tag that exists. Tutorials deliberately break rollouts with tags such
 * as `1.161`, `1.91` and `lates`, so those must not exist.
 */
const tagPartPattern =
  /^(v?\d{1,2}(\.\d{1,2}){0,2}|latest|stable|mainline|slim|perl|musl|glibc|alpine[\d.]*|uclibc|bullseye|focal|bookworm|trixie|jammy|noble)$/;

/** kubelab's images and `pause` are already on every node, with every tag. Other images must be pulled. */
export function isPreloaded(reference: string): boolean {
  return /^(kubelab\/|pause$)/.test(imageName(reference));
}

export function findImage(reference: string): SimulatedImage | undefined {
  const name = imageName(reference)
    .replace(/^(k8s\.gcr\.io|gcr\.io\/google[_-]containers)\//, 'registry.k8s.io/')
    .replace('us-docker.pkg.dev/google-samples/containers/gke/', 'gcr.io/google-samples/');
  const definition = imageDefinitions.get(name);
  const tag = /:([^:/]+)$/.exec(reference.split('@')[0] ?? '')?.[1] ?? 'latest';
  if (definition === undefined || (name === 'nginx' && /^1\.9\d/.test(tag))) return undefined;
  const { programs, memoryMi = 1, version, tags, ...image } = definition;
  if (
    !isPreloaded(reference) &&
    !(tags?.test(tag) ?? tag.split('-').every((part) => tagPartPattern.test(part)))
  )
    return undefined;
  return {
    entrypoint: [],
    files: {},
    workingDir: '/',
    ...image,
    env: version === undefined ? {} : { [version[0]]: /^v?([\d.]+)/.exec(tag)?.[1] ?? version[1] },
    programs: new Map(Object.entries({ ...commonPrograms, kill, ...programs })),
    memoryBytes: memoryMi * mebibyte,
  };
}
