// Resolves the device requests of ResourceClaims (Dynamic Resource Allocation) and matches them against
// devices.

import {
  type Device,
  type DeviceClass,
  type DeviceSelector,
  type DeviceToleration,
  type ResourceResourceClaim as ResourceClaim,
  tolerates,
} from '@kubelab/api';
import {
  BudgetError,
  type CelProgram,
  CompileError,
  compileDeviceSelector,
  EvaluationError,
  selectsDevice,
} from '@kubelab/api/cel';
import { keyOf } from '@kubelab/client';
import type { Listers } from '../framework/contract.js';
import type { OfferedDevice } from './pools.js';

/**
 * Thrown for an invalid ResourceClaim, DeviceClass or pool. The scheduling attempt fails with this message.
 */
export class AllocationError extends Error {
  override readonly name = 'AllocationError';
}

/** One way to fulfil a request of a claim. */
export interface Alternative {
  readonly claim: ResourceClaim;
  /** `REQUEST`, or `REQUEST/SUBREQUEST` for an entry of `firstAvailable`. */
  readonly name: string;
  readonly deviceClass: DeviceClass;
  readonly count: number | 'all';
  /** With admin access, a request may get devices that are in use, and does not occupy them. */
  readonly adminAccess: boolean;
  readonly selectors: readonly DeviceSelector[];
  readonly tolerations?: DeviceToleration[];
}

/** The alternatives of a request, the preferred one first. */
export type RequestAlternatives = readonly Alternative[];

/** Returns the requests of all claims, or an error message if a DeviceClass does not exist. */
export function resolveDeviceRequests(
  claims: readonly ResourceClaim[],
  classes: Listers['deviceClasses'],
): RequestAlternatives[] | string {
  const requests: RequestAlternatives[] = [];
  for (const claim of claims)
    for (const { name: requestName, exactly, firstAvailable = [] } of claim.spec?.devices?.requests ?? []) {
      const entries = exactly
        ? [{ ...exactly, name: requestName }]
        : firstAvailable.map((entry) => ({ ...entry, name: `${requestName}/${entry.name}` }));
      const alternatives: Alternative[] = [];
      for (const entry of entries) {
        const {
          name,
          deviceClassName,
          allocationMode,
          count: exactCount = 1,
          selectors = [],
          tolerations,
        } = entry;
        const deviceClass = classes.get(deviceClassName);
        if (deviceClass === undefined)
          return `request ${name}: device class ${deviceClassName} does not exist`;
        const count = allocationMode === 'All' ? 'all' : Number(exactCount);
        alternatives.push({
          claim,
          name,
          deviceClass,
          count,
          selectors,
          tolerations,
          adminAccess: exactly?.adminAccess === true,
        });
      }
      requests.push(alternatives);
    }
  return requests;
}

/**
 * Whether a constraint or configuration applies to the alternative. If it names no requests, it applies to
 * all.
 */
export function appliesTo(
  { requests = [] }: { readonly requests?: string[] },
  { name }: Alternative,
): boolean {
  return (
    requests.length === 0 || requests.some((request) => name === request || name.startsWith(`${request}/`))
  );
}

/** Whether the selectors of the class and of the request accept the device. Throws AllocationError. */
export function matchesDevice(
  { claim, deviceClass, selectors }: Alternative,
  offeredDevice: OfferedDevice,
): boolean {
  return (
    allSelectorsMatch(
      deviceClass.spec?.selectors ?? [],
      offeredDevice,
      `class ${deviceClass.metadata.name}`,
    ) && allSelectorsMatch(selectors, offeredDevice, `claim ${keyOf(claim)}`)
  );
}

/** Whether the request tolerates the device's NoSchedule and NoExecute taints. Other effects are ignored. */
export function toleratesDevice({ tolerations = [] }: Alternative, { taints }: OfferedDevice): boolean {
  return taints
    .filter(({ effect }) => effect === 'NoSchedule' || effect === 'NoExecute')
    .every((taint) => tolerations.some((toleration) => tolerates(toleration, taint)));
}

function allSelectorsMatch(
  selectors: readonly DeviceSelector[],
  offeredDevice: OfferedDevice,
  sourceName: string,
): boolean {
  return selectors.every((selector, index) => {
    try {
      return selectorMatches(selector, offeredDevice);
    } catch (error) {
      if (
        !(error instanceof CompileError || error instanceof EvaluationError || error instanceof BudgetError)
      )
        throw error;
      const stage = error instanceof CompileError ? 'compile' : 'runtime';
      throw new AllocationError(`${sourceName}: selector #${index}: CEL ${stage} error: ${error.message}`);
    }
  });
}

/**
 * Caches each selector's compiled CEL program and its result per device. Informer objects are immutable, so
 * object identity is a safe cache key.
 */
const selectorCache = new WeakMap<
  DeviceSelector,
  { program: CelProgram; results: WeakMap<Device, boolean> }
>();

function selectorMatches(selector: DeviceSelector, { device, slice }: OfferedDevice): boolean {
  const cacheEntry = selectorCache.get(selector) ?? {
    program: compileDeviceSelector(selector.cel?.expression ?? ''),
    results: new WeakMap<Device, boolean>(),
  };
  selectorCache.set(selector, cacheEntry);
  const result = cacheEntry.results.get(device) ?? selectsDevice(cacheEntry.program, slice.driver, device);
  cacheEntry.results.set(device, result);
  return result;
}
