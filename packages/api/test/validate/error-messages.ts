import type { KindInfo } from '../../src/index.js';
import { validationErrors } from '../support.js';

/** Validates an object named "x" and returns the error messages. With `old`, validates an update. */
export const errorsOf = (kind: KindInfo, fields: object, old?: object, subresource = '') =>
  validationErrors(
    kind,
    { metadata: { name: 'x' }, ...fields },
    old && { metadata: { name: 'x' }, ...old },
    subresource,
  );
/** Removes the explanation of the name's format from an error. */
export const trimExplanation = (text: string) => text.replace(/ (must )?(consist|be an empty string).*/, '');
