import { isObject, type JsonObject, jsonText, microTimestamp } from '@kubelab/api';
import type { Telemetry } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { Attributes } from '../auth/attributes.js';
import { attributesOf } from '../auth/authorize-request.js';
import { holdWhileReading, releaseOnClose } from '../endpoints/stream-release.js';
import type { ApiCall, ApiReply, CallHead } from '../request/contract.js';
import { parseRequestInfo, queryStringOf, type RequestInfo } from '../request/request-info.js';
import type { Annotate, UserInfo } from '../request/scope.js';
import { type AuditConfig, type AuditRule, auditApiVersion, type Stage } from './contract.js';
import {
  auditIdOf,
  auditUserOf,
  requestObjectOf,
  responseStatusOf,
  sourceIps,
  withoutManagedFields,
} from './event-fields.js';
import { matchesRule } from './match.js';

const userAgentLengthMax = 1024;

/** Writes the audit log. Created only if an audit policy is configured. */
export class Auditor {
  readonly #clock: World['clock'];
  readonly #config: AuditConfig;
  readonly #log: Telemetry['log'];
  readonly #eventCounter;
  readonly #errorCounter;
  #isFailing = false;

  constructor({ clock }: World, { log, metrics }: Telemetry, config: AuditConfig) {
    this.#clock = clock;
    this.#config = config;
    this.#log = log;
    this.#eventCounter = metrics.counter('apiserver_audit_event_total', 'Events for the audit log.');
    this.#errorCounter = metrics.counter('apiserver_audit_error_total', 'Events that were lost.', ['plugin']);
  }

  /** Returns undefined if the policy does not select the request. */
  begin(call: CallHead, info: RequestInfo, user: UserInfo | undefined): RequestAudit | undefined {
    const attributes = attributesOf(call.query, info);
    const rule = this.#config.rules.find((candidate) => matchesRule(candidate, user, attributes));
    if (rule === undefined || rule.level === 'None') return undefined;
    return new RequestAudit(this, rule, { call, info, user, attributes });
  }

  /** Writes the only event of a request with invalid credentials. */
  async recordUnauthorized(call: CallHead): Promise<void> {
    const status = { kind: 'Status', status: 'Failure', message: 'Unauthorized', reason: 'Unauthorized' };
    const audit = this.begin(call, parseRequestInfo(call.method, call.path, call.query), undefined);
    await audit?.write('ResponseStarted', { responseStatus: responseStatusOf(401, status) });
  }

  now(): string {
    return microTimestamp(this.#clock.nowMs());
  }

  /** Never rejects: as in Kubernetes, a request succeeds even if its event is lost. */
  async write(event: JsonObject): Promise<void> {
    this.#eventCounter.add({});
    try {
      await this.#config.sink.write(`${jsonText(event)}\n`);
      this.#isFailing = false;
    } catch (error) {
      this.#errorCounter.add({ plugin: 'log' });
      if (!this.#isFailing)
        this.#log.error({ error }, 'could not write to the audit log; audit events are being dropped');
      this.#isFailing = true;
    }
  }
}

interface AuditedRequest {
  readonly call: CallHead;
  readonly info: RequestInfo;
  readonly user: UserInfo | undefined;
  readonly attributes: Attributes;
}

/** Writes the audit events of one request, one for each stage. */
export class RequestAudit {
  readonly #auditor: Auditor;
  readonly #rule: AuditRule;
  readonly #request: AuditedRequest;
  readonly #receivedAt: string;
  readonly #annotations = new Map<string, string>();

  constructor(auditor: Auditor, rule: AuditRule, request: AuditedRequest) {
    this.#auditor = auditor;
    this.#rule = rule;
    this.#request = request;
    this.#receivedAt = auditor.now();
  }

  readonly annotate: Annotate = (key, value, level = 'Metadata') => {
    if (level === 'Request' && this.#rule.level === 'Metadata') return;
    if (!this.#annotations.has(key)) this.#annotations.set(key, value);
  };

  /**
   * Records the response before the client gets it. `call` has the impersonated user and the body. For a
   * long-running request, ResponseComplete is written when the stream ends.
   */
  async recordResponse(call: ApiCall, reply: ApiReply, isLongRunning: boolean): Promise<ApiReply> {
    const responseFields = this.#buildResponseFields(call, reply);
    const { body, upgrade } = reply;
    let isOpen = true;
    const recordCompletion = () => {
      if (isOpen) void this.write('ResponseComplete', responseFields);
      isOpen = false;
    };
    if (isLongRunning) await this.write('ResponseStarted', responseFields);
    if (upgrade !== undefined) return { ...reply, upgrade: releaseOnClose(upgrade, recordCompletion) };
    if (isLongRunning && !(body instanceof Uint8Array) && !call.signal.aborted) {
      // Also complete on abort, because a client that disconnects may never read the body.
      call.signal.addEventListener('abort', recordCompletion, { once: true });
      // Calls `recordCompletion` when the client has finished reading the body.
      return { ...reply, body: holdWhileReading(body, () => recordCompletion) };
    }
    await this.write('ResponseComplete', responseFields);
    return reply;
  }

  async write(stage: Stage, responseFields: JsonObject = {}): Promise<void> {
    if (this.#rule.omitStages.includes(stage)) return;
    const { call, info, user } = this.#request;
    await this.#auditor.write({
      kind: 'Event',
      apiVersion: auditApiVersion,
      level: this.#rule.level,
      auditID: auditIdOf(call),
      stage,
      requestURI: `${call.path}${call.search ?? queryStringOf(call.query)}`,
      verb: info.verb,
      user: auditUserOf(user),
      sourceIPs: sourceIps(call),
      userAgent: call.headers['user-agent']?.slice(0, userAgentLengthMax),
      objectRef: this.#buildObjectRef(undefined),
      ...responseFields,
      requestReceivedTimestamp: this.#receivedAt,
      stageTimestamp: stage === 'RequestReceived' ? this.#receivedAt : this.#auditor.now(),
      annotations: this.#annotations.size === 0 ? undefined : Object.fromEntries(this.#annotations),
    });
  }

  #buildResponseFields(call: ApiCall, { code, value }: ApiReply): JsonObject {
    const { info, user } = this.#request;
    const { level, omitManagedFields } = this.#rule;
    const trimForLog = (object: unknown) => (omitManagedFields ? withoutManagedFields(object) : object);
    const request = requestObjectOf(call, info);
    const logsResponse = level === 'RequestResponse' && info.resource;
    // Only deletions and subresources return a Status on success.
    const mayBeStatus = code >= 300 || info.verb === 'delete' || (info.resource && info.subresource !== '');
    // `value` returns the response body as an object.
    const response = logsResponse || mayBeStatus ? value?.() : undefined;
    if (logsResponse && value !== undefined && response === undefined)
      this.annotate('audit.k8s.io/truncated', 'true');
    return {
      impersonatedUser: call.user === user ? undefined : auditUserOf(call.user),
      objectRef: this.#buildObjectRef(call.method === 'PATCH' ? undefined : request),
      responseStatus: responseStatusOf(code, response),
      requestObject: level === 'Metadata' ? undefined : trimForLog(request),
      responseObject: logsResponse ? trimForLog(response) : undefined,
    };
  }

  /** Takes the parts that the URL lacks, such as the name, from the request's body. */
  #buildObjectRef(requestBody: unknown): JsonObject | undefined {
    const { info, attributes } = this.#request;
    if (!info.resource || 'path' in attributes) return undefined;
    const metadata = isObject(requestBody) && isObject(requestBody.metadata) ? requestBody.metadata : {};
    const nonEmptyString = (value: unknown) =>
      typeof value === 'string' && value !== '' ? value : undefined;
    return {
      resource: attributes.resource,
      namespace: nonEmptyString(attributes.namespace),
      name: nonEmptyString(attributes.name || metadata.name),
      uid: nonEmptyString(metadata.uid),
      apiGroup: nonEmptyString(info.group),
      apiVersion: info.version,
      resourceVersion: nonEmptyString(metadata.resourceVersion),
      subresource: nonEmptyString(info.subresource),
    };
  }
}
