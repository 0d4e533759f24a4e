import type { LimitRange, LimitRangeItem } from '../../generated/types.js';
import { getField } from '../../json/json.js';
import { compareQuantities, quantityValue } from '../../values/quantity.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { validateQualifiedName } from '../formats.js';
import { canOvercommit, containerResourceFormat, resourceNameFormat } from '../resources.js';

const resourceListFields = ['max', 'min', 'default', 'defaultRequest', 'maxLimitRequestRatio'] as const;

export const limitRangeValidator: Validator<LimitRange> = {
  requiresQualifiedFinalizers: true,
  check(limitRange) {
    const seenTypes = new Set();
    for (const item of limitRange.at('spec').itemsAt('limits')) {
      const type = item.at('type');
      if (
        type.checkFormat(validateQualifiedName) &&
        !/\/|^(Container|PersistentVolumeClaim|Pod)$/.test(type.text)
      )
        type.invalid('must be a standard limit type or fully qualified');
      type.checkUnique(seenTypes);
      if (type.text !== 'Pod') checkItem(item);
      else {
        for (const listName of ['default', 'defaultRequest'] as const)
          item.ifSet(listName)?.forbidden("may not be specified when `type` is 'Pod'");
        checkItem(
          item.withValue({ ...item.value, type: 'Pod', default: undefined, defaultRequest: undefined }),
        );
      }
    }
  },
};

function checkItem(item: FieldCursor<LimitRangeItem>): void {
  const { type, min, max } = item.fields;
  const resourceNames = resourceListFields
    .flatMap((listName) => item.at(listName).entries())
    .map(([name]) => name);
  for (const name of resourceNames)
    name.checkFormat(type === 'Pod' || type === 'Container' ? containerResourceFormat : resourceNameFormat);
  if (type === 'PersistentVolumeClaim' && (min?.storage ?? max?.storage) === undefined)
    item
      .withErrorPath(item, '.limits')
      .required('either minimum or maximum storage value is required, but neither was provided');
  for (const name of new Set(resourceNames.map(({ text }) => text))) checkBoundsConsistent(item, name);
}

function checkBoundsConsistent(item: FieldCursor<LimitRangeItem>, name: string): void {
  const [max, min, limit, request, ratio] = resourceListFields.map((listName) =>
    getField(item.fields[listName], name),
  );
  const exceeds = (a?: string, b?: string) =>
    a !== undefined && b !== undefined && compareQuantities(a, b) > 0;
  const cursorIn = (listName: (typeof resourceListFields)[number]) => item.at(listName).at(name);
  if (exceeds(min, max)) cursorIn('min').invalid(`min value ${min} is greater than max value ${max}`);
  if (exceeds(min, request))
    cursorIn('defaultRequest').invalid(`min value ${min} is greater than default request value ${request}`);
  if (exceeds(request, max))
    cursorIn('defaultRequest').invalid(`default request value ${request} is greater than max value ${max}`);
  if (exceeds(request, limit))
    cursorIn('defaultRequest').invalid(
      `default request value ${request} is greater than default limit value ${limit}`,
    );
  if (exceeds(min, limit))
    cursorIn('default').invalid(`min value ${min} is greater than default value ${limit}`, min);
  if (exceeds(limit, max))
    cursorIn('default').invalid(`default value ${limit} is greater than max value ${max}`, max);
  if (exceeds('1', ratio)) cursorIn('maxLimitRequestRatio').invalid(`ratio ${ratio} is less than 1`);
  const maxToMinRatio = quantityValue(max) / quantityValue(min);
  if (ratio && min && max && quantityValue(ratio) > maxToMinRatio)
    cursorIn('maxLimitRequestRatio').invalid(
      `ratio ${ratio} is greater than max/min = ${maxToMinRatio.toFixed(6)}`,
    );
  if (!canOvercommit(name) && (exceeds(limit, request) || exceeds(request, limit)))
    cursorIn('defaultRequest').invalid(
      `default value ${limit} must equal to defaultRequest value ${request} in ${name}`,
    );
}
