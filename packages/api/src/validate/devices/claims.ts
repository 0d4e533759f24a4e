// Validates ResourceClaims and ResourceClaimTemplates (Dynamic Resource Allocation).

import type {
  AllocatedDeviceStatus,
  AllocationResult,
  DeviceAllocationConfiguration,
  DeviceClaim,
  DeviceRequest,
  DeviceSubRequest,
  ExactDeviceRequest,
  ResourceClaimStatus,
  ResourceClaimTemplate,
  ResourceResourceClaim,
} from '../../generated/types.js';
import type { Validator } from '../contract.js';
import { type FieldCursor, wasSeenBefore } from '../cursor.js';
import { validateDnsLabel, validateDnsSubdomain } from '../formats.js';
import { checkConditions, checkTemplateMetadata } from '../metadata.js';
import { checkDriverName } from '../names.js';
import { validateInterfaceAddress } from '../network/addresses.js';
import { checkNodeSelector } from '../selectors.js';
import { requireFields } from '../storage/sources.js';
import {
  checkAttributeName,
  checkConfiguration,
  checkDeviceSelector,
  checkList,
  checkPoolName,
  checkRawObject,
  entriesMax,
} from './common.js';

const unknownRequestText =
  "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";

export const resourceClaimValidator: Validator<ResourceResourceClaim> = {
  requiresQualifiedFinalizers: true,
  check(claim, old) {
    checkDeviceClaim(claim.at('spec').at('devices'));
    if (old !== undefined) claim.at('spec').immutable(old.spec);
  },
  checkStatus(claim, old) {
    const status = claim.at('status');
    const [allocation, consumers] = [status.ifSet('allocation'), status.at('reservedFor')];
    checkList(consumers, requireFields('resource', 'name', 'uid'), {
      itemsMax: 256,
      uniqueBy: (consumer) => consumer.at('uid'),
    });
    checkDeviceStatuses(status);
    const oldConsumerUids = new Set(old.status?.reservedFor?.map(({ uid }) => uid));
    if (allocation === undefined)
      status.ifSet('reservedFor')?.forbidden('may not be specified when `allocated` is not set');
    else if (
      old.metadata.deletionTimestamp !== undefined &&
      consumers.value?.some(({ uid }) => !oldConsumerUids.has(uid))
    )
      consumers.forbidden(
        'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set',
      );
    if (old.status?.allocation !== undefined) allocation?.immutable(old.status.allocation);
    else if (allocation !== undefined) checkAllocation(allocation, requestNamesOf(old.spec.devices));
  },
};

export const claimTemplateValidator: Validator<ResourceClaimTemplate> = {
  requiresQualifiedFinalizers: true,
  check(template, old) {
    const spec = template.at('spec');

    checkTemplateMetadata(spec.at('metadata'));
    checkDeviceClaim(spec.at('spec').at('devices'));
    if (old !== undefined) spec.immutable(old.spec);
  },
};

function requestNamesOf({ requests = [] }: DeviceClaim = {}): ReadonlySet<string> {
  return new Set(
    requests.flatMap(({ name, firstAvailable = [] }) => [
      name,
      ...firstAvailable.map((part) => `${name}/${part.name}`),
    ]),
  );
}

function checkRequestName(name: FieldCursor<string>, declaredNames: ReadonlySet<string>): void {
  const parts = name.text.split('/');
  if (parts.length <= 2) for (const part of parts) name.withValue(part).checkFormat(validateDnsLabel);
  if (parts.length > 2 || !declaredNames.has(name.text)) name.invalid(unknownRequestText);
}

function checkRequestNames(names: FieldCursor<string[]>, declaredNames: ReadonlySet<string>): void {
  checkList(names, (name) => checkRequestName(name, declaredNames), { uniqueBy: (name) => name });
}

function checkDeviceClaim(claim: FieldCursor<DeviceClaim>): void {
  const declaredNames = requestNamesOf(claim.value);
  checkList(claim.at('requests'), checkDeviceRequest, { uniqueBy: (request) => request.at('name') });
  checkList(claim.at('constraints'), (constraint) => {
    checkRequestNames(constraint.at('requests'), declaredNames);
    const attribute = constraint.ifSet('matchAttribute') ?? constraint.requireField('matchAttribute');
    attribute?.check(checkAttributeName);
    if (attribute?.text && !attribute.text.includes('/')) attribute.invalid('must include a domain');
  });
  checkList(claim.at('config'), (configuration) => {
    checkRequestNames(configuration.at('requests'), declaredNames);
    checkConfiguration(configuration);
  });
}

function checkDeviceRequest(request: FieldCursor<DeviceRequest>): void {
  const [exactRequest, subRequests] = [request.ifSet('exactly'), request.ifSet('firstAvailable')];
  const exactlyOneText = 'exactly one of `exactly` or `firstAvailable` is required';
  const checkSubRequest = (subRequest: FieldCursor<DeviceSubRequest>) => {
    subRequest.at('name').checkFormat(validateDnsLabel);
    checkExactRequest(subRequest);
  };
  request.at('name').checkFormat(validateDnsLabel);
  if (exactRequest && subRequests) request.invalid(`${exactlyOneText}, but multiple fields are set`, null);
  else if (exactRequest) checkExactRequest(exactRequest);
  else if (subRequests)
    checkList(subRequests, checkSubRequest, { itemsMax: 8, uniqueBy: (subRequest) => subRequest.at('name') });
  else request.required(exactlyOneText);
}

function checkExactRequest(request: FieldCursor<ExactDeviceRequest>): void {
  request.requireField('deviceClassName')?.checkFormat(validateDnsSubdomain);
  checkList(request.at('selectors'), checkDeviceSelector);
  if (request.fields.allocationMode === 'All')
    request.ifSet('count')?.invalid("must not be specified when allocationMode is 'All'");
  else if (request.at('allocationMode').checkEnum())
    request.at('count').atLeast(1, 'must be greater than zero');
}

type DeviceName = Pick<AllocatedDeviceStatus, 'driver' | 'pool' | 'device'>;

function checkDeviceName(device: FieldCursor<DeviceName>): void {
  checkDriverName(device.at('driver'));
  checkPoolName(device.at('pool'));
  device.at('device').checkFormat(validateDnsLabel);
}

function checkAllocation(
  allocation: FieldCursor<AllocationResult>,
  declaredNames: ReadonlySet<string>,
): void {
  checkList(allocation.at('devices').at('results'), (result) => {
    checkRequestName(result.at('request'), declaredNames);
    checkDeviceName(result);
  });
  const checkAllocationConfig = (configuration: FieldCursor<DeviceAllocationConfiguration>) => {
    configuration.requireField('source')?.checkEnum(['FromClaim', 'FromClass']);
    checkRequestNames(configuration.at('requests'), declaredNames);
    checkConfiguration(configuration);
  };
  checkList(allocation.at('devices').at('config'), checkAllocationConfig, { itemsMax: 2 * entriesMax });
  allocation.ifSet('nodeSelector')?.check(checkNodeSelector);
}

function checkDeviceStatuses(status: FieldCursor<ResourceClaimStatus>): void {
  const idOf = ({ driver, pool, device }: Partial<DeviceName>) => `${driver} ${pool} ${device}`;
  const [allocatedIds, seenIds] = [
    new Set(status.fields.allocation?.devices?.results?.map(idOf)),
    new Set<string>(),
  ];
  // Kubernetes' error prints each part of the device ID as an empty struct.
  const printedDeviceId = { Driver: {}, Pool: {}, Device: {}, ShareID: {} };
  for (const device of status.itemsAt('devices')) {
    checkDeviceName(device);
    if (!allocatedIds.has(idOf(device.fields)))
      device.invalid('must be an allocated device in the claim', printedDeviceId);
    device.at('conditions').maxItems(8);
    checkConditions(device.at('conditions'));
    device.ifSet('data')?.check(checkRawObject);
    const network = device.at('networkData');
    network.at('interfaceName').maxBytes(256);
    network.at('hardwareAddress').maxBytes(128);
    checkList(network.at('ips'), (address) => address.checkFormat(validateInterfaceAddress), {
      itemsMax: 16,
      uniqueBy: (address) => address,
    });
    if (wasSeenBefore(seenIds, idOf(device.fields)))
      device.withErrorPath(device, '.deviceID').duplicate(printedDeviceId);
  }
}
