import type { FieldError } from '../contract.js';

/*
 * Nearly all lists of errors are empty. For those, spreading and flatMap take several times as long as these
 * functions, which matters for the checks that run for each pod.
 */

export function allErrors(...lists: readonly (readonly FieldError[])[]): FieldError[] {
  const errors: FieldError[] = [];
  for (const list of lists) if (list.length > 0) for (const error of list) errors.push(error);
  return errors;
}

/** Returns the errors of all items of a list, which may be absent. */
export function errorsOfEach<T>(
  items: readonly T[] | undefined,
  check: (item: T, index: number) => readonly FieldError[],
): FieldError[] {
  const errors: FieldError[] = [];
  items?.forEach((item, index) => {
    const found = check(item, index);
    if (found.length > 0) for (const error of found) errors.push(error);
  });
  return errors;
}
