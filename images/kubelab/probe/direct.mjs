// Direct mode: checks whether any replica of one tier is serving.
import { setTimeout as sleep } from 'node:timers/promises';
import { failureMessage, protocolOf, targetOf } from './contract.mjs';
import { detectProtocol } from './detect.mjs';
import { addressesOf } from './lookup.mjs';
import { startOperation } from './output.mjs';
import { checks } from './protocols.mjs';

const detectionRetryMs = 500;

/** One URL of an item. Once its protocol is known, the protocol never changes. */
class Endpoint {
  /** @type {string | undefined} */
  #protocol;
  /** @type {string | undefined} */
  #detectionFailure;
  #target;
  #anyAddress;

  /**
   * @param {URL} url
   * @param {import('./contract.mjs').DirectItem} item
   */
  constructor(url, { headers, anyAddress }) {
    this.#target = { headers, ...targetOf(url) };
    this.#anyAddress = anyAddress;
    if (protocolOf(url) === 'tcp') this.#protocol = 'tcp';
  }

  /** True until the first attempt at detection has finished. */
  get isUndecided() {
    return this.#protocol === undefined && this.#detectionFailure === undefined;
  }

  /** @param {number} timeoutMs */
  async detect(timeoutMs) {
    while (this.#protocol === undefined) {
      try {
        const targets = await this.#resolve(AbortSignal.timeout(timeoutMs));
        this.#protocol = await firstSuccess(targets.map((target) => detectProtocol(target, timeoutMs)));
      } catch (error) {
        this.#detectionFailure = error.message;
        await sleep(detectionRetryMs);
      }
    }
  }

  /**
   * Returns the protocol, or rejects with a failure message.
   * @param {AbortSignal} signal
   */
  async check(signal) {
    if (this.#protocol === undefined) throw new Error(this.#detectionFailure);
    const targets = await this.#resolve(signal);
    await firstSuccess(targets.map((target) => withMessage(checks[this.#protocol](target, signal), signal)));
    return this.#protocol;
  }

  /** @param {AbortSignal} signal */
  async #resolve(signal) {
    if (!this.#anyAddress) return [this.#target];
    const addresses = await withMessage(addressesOf(this.#target.host, signal), signal);
    return addresses.map((host) => ({ ...this.#target, host }));
  }
}

/** @type {<T>(attempts: Promise<T>[]) => Promise<T>} */
const firstSuccess = (attempts) => Promise.any(attempts).catch(({ errors }) => Promise.reject(errors[0]));

/**
 * Fixes the message at the time of the failure, so that another attempt's later timeout does not replace it.
 * @type {<T>(attempt: Promise<T>, signal: AbortSignal) => Promise<T>}
 */
const withMessage = (attempt, signal) =>
  attempt.catch((error) => Promise.reject(new Error(failureMessage(error, signal))));

/**
 * Starts protocol detection, and returns the item's operation. The time that detection takes is not an
 * outage, so no failure is printed before every URL has had one attempt.
 * @param {import('./contract.mjs').DirectItem} item
 * @param {number} timeoutMs
 * @returns {(signal: AbortSignal) => Promise<void>}
 */
export function directOperation(item, timeoutMs) {
  const endpoints = item.urls.map((url) => new Endpoint(new URL(url), item));
  for (const endpoint of endpoints) void endpoint.detect(timeoutMs);
  let hasSucceeded = false;
  return async (signal) => {
    const decided = endpoints.filter(({ isUndecided }) => !isUndecided);
    const printsFailure = hasSucceeded || decided.length === endpoints.length;
    if (decided.length === 0) return;
    const finish = startOperation(`${item.name} `);
    try {
      const protocol = await firstSuccess(decided.map((endpoint) => endpoint.check(signal)));
      if (!hasSucceeded) console.log(`${item.name} protocol ${protocol}`);
      hasSucceeded = true;
      finish();
    } catch (error) {
      if (printsFailure) finish(error.message);
    }
  };
}
