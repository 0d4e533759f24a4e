import {
  type EndpointSlice,
  endpointSliceKind,
  type Ingress,
  type Pod,
  type Secret,
  type Service,
  secretKind,
  serviceKind,
} from '@kubelab/api';
import { type ControllerDependencies, type ControllerRunContext, Informer } from '@kubelab/client';
import {
  allowed,
  ingressControllerPod,
  PolicyFeed,
  type Verdict,
  verdictText,
} from '@kubelab/network-policy';
import type { Telemetry } from '@kubelab/telemetry';
import { waitForAbort } from '@kubelab/world';
import { type Backend, type Route, resolveBackends } from './backends.js';
import { type Certificate, collectCertificates, selectCertificate } from './certificates.js';
import { DelayedSlices } from './delayed-slices.js';
import { RequestReporter } from './request-report.adapter.js';
import { RouteTable } from './routes.js';
import { IngressServer } from './server.adapter.js';
import type { ServerAddress } from './service.js';

export interface IngressProxyOptions {
  /** The address at which the servers listen, and at which kube-proxies reach them. */
  readonly host: string;
  /** The default certificate, for hosts that have no TLS Secret. */
  readonly certificate: Certificate | undefined;
  readonly telemetry: Telemetry;
  readonly onSecretsChanged?: () => void;
}

/**
 * The Ingress controller's reverse proxy, which routes requests by the Ingress rules. The proxy and its
 * informers run only while Ingresses exist.
 */
export class IngressProxy {
  readonly #context: ControllerDependencies & ControllerRunContext;
  readonly #options: IngressProxyOptions;
  readonly #reports: RequestReporter;
  readonly #server: IngressServer;
  readonly #slices: Informer<EndpointSlice>;
  readonly #slicesByService: DelayedSlices;
  readonly #secrets: Informer<Secret>;
  readonly #policies: PolicyFeed;
  /** The pod that NetworkPolicies treat as the source of the connections to backends. */
  readonly #controllerPod: Pod;
  #ingresses: readonly Ingress[] = [];
  #routes = new RouteTable([]);
  #certificates: ReadonlyMap<string, Certificate> | undefined;

  constructor(context: ControllerDependencies & ControllerRunContext, options: IngressProxyOptions) {
    const { client, world, log } = context;
    this.#context = context;
    this.#options = options;
    this.#slices = context.informer<EndpointSlice>(endpointSliceKind);
    this.#slicesByService = new DelayedSlices(world, this.#slices);
    const fieldSelector = 'type=kubernetes.io/tls';
    this.#secrets = new Informer<Secret>(client, secretKind, { world, log, fieldSelector });
    const invalidateCertificates = () => {
      this.#certificates = undefined;
      options.onSecretsChanged?.();
    };
    this.#secrets.addHandlers({ changed: invalidateCertificates, deleted: invalidateCertificates });
    this.#controllerPod = ingressControllerPod(options.host);
    this.#policies = new PolicyFeed({
      createCache: (kind) => new Informer(client, kind, { world, log }),
      slices: this.#slices,
      watchesNodes: false,
    });
    this.#reports = new RequestReporter(world.timers, options.telemetry);
    this.#server = new IngressServer({
      host: options.host,
      defaultCertificate: options.certificate,
      findRoute: (host, path) => this.#findRoute(host, path),
      findCertificate: (host) => this.#findCertificate(host),
      reports: this.#reports,
      onInvalidCertificate: (host, reason) =>
        log.warn({ host, reason }, 'the certificate of an Ingress cannot be used'),
    });
  }

  /**
   * Resolves when requests can be served. Resolves with undefined if the controllers are stopped during
   * startup. In that case, and on an error, the proxy is stopped again.
   */
  async start(): Promise<ServerAddress | undefined> {
    const { stopSignal } = this.#context;
    this.#secrets.start();
    this.#policies.start();
    const allSynced = Promise.all(
      [this.#slices, this.#secrets, this.#policies].map((source) => source.whenSynced()),
    );
    try {
      // An informer that was stopped never syncs.
      await Promise.race([allSynced, waitForAbort(stopSignal)]);
      this.#slicesByService.start();
      const ports = stopSignal.aborted ? undefined : await this.#server.listen();
      if (ports !== undefined && !stopSignal.aborted) return { host: this.#options.host, ...ports };
    } catch (error) {
      this.stop();
      throw error;
    }
    this.stop();
    return undefined;
  }

  setIngresses(ingresses: readonly Ingress[]): void {
    this.#ingresses = ingresses;
    this.#routes = new RouteTable(ingresses);
    this.#certificates = undefined;
  }

  /** Returns the names in `spec.tls` for which there is no TLS Secret. */
  missingSecrets({ metadata, spec }: Ingress): string[] {
    const secretNames = (spec?.tls ?? []).flatMap(({ secretName }) => secretName || []);
    return secretNames.filter((name) => this.#secrets.get(`${metadata.namespace}/${name}`) === undefined);
  }

  stop(): void {
    this.#server.close();
    this.#reports.flush();
    this.#slicesByService.stop();
    this.#secrets.stop();
    this.#policies.stop();
    this.#context.releaseInformer(endpointSliceKind);
  }

  #findRoute(host: string, path: string): Route | undefined {
    const target = this.#routes.find(host, path);
    if (target === undefined) return undefined;
    const key = `${target.namespace}/${target.service}`;
    const service = this.#context.informer<Service>(serviceKind).get(key);
    return {
      service: key,
      ingress: target.ingress,
      rule: target.rule,
      backends: resolveBackends(service, this.#slicesByService.get(key), target.port),
      isDenied: (backend) => this.#evaluatePolicies(backend)?.allowed === false,
      describePolicy: (backend) => verdictText(this.#evaluatePolicies(backend)),
    };
  }

  /**
   * Applies NetworkPolicies. kube-proxy cannot do that for these connections: they come from a node's
   * address, and a node may always reach its pods.
   */
  #evaluatePolicies({ host, port }: Backend): Verdict | undefined {
    const policyIndex = this.#policies.currentIndex();
    return (
      policyIndex &&
      allowed(policyIndex, {
        from: { pod: this.#controllerPod },
        ...policyIndex.targetAt(host, port),
        protocol: 'TCP',
      })
    );
  }

  #findCertificate(host: string): Certificate | undefined {
    this.#certificates ??= collectCertificates(this.#ingresses, (key) => this.#secrets.get(key));
    return selectCertificate(this.#certificates, host);
  }
}
