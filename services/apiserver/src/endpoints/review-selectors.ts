import {
  ApiError,
  type FieldRequirement,
  parseFieldSelector,
  parseLabelSelector,
  type ResourceAttributes,
} from '@kubelab/api';

interface ReviewSelectors {
  readonly fieldSelector: FieldRequirement[];
  /**
   * Describes the selectors that could not be parsed. Ignoring a selector is safe, because the review then
   * checks broader access.
   */
  readonly evaluationError: string;
}

/**
 * Parses the selectors of a SubjectAccessReview. The label selector is only validated, because no authorizer
 * uses it.
 */
export function parseReviewSelectors({
  fieldSelector: fields = {},
  labelSelector: labels = {},
}: ResourceAttributes): ReviewSelectors {
  const fieldRequirements =
    fields.requirements?.map(({ key, operator, values: [value, ...extraValues] = [] }) =>
      ['In', 'NotIn'].includes(operator) && value !== undefined && extraValues.length === 0
        ? { field: key, equal: operator === 'In', value }
        : undefined,
    ) ?? parseRawSelector(parseFieldSelector, fields.rawSelector);
  const labelRequirements =
    labels.requirements?.map(({ operator }) =>
      ['In', 'NotIn', 'Exists', 'DoesNotExist'].find((known) => known === operator),
    ) ?? parseRawSelector(parseLabelSelector, labels.rawSelector);
  const errors = Object.entries<readonly unknown[]>({
    fieldSelector: fieldRequirements,
    labelSelector: labelRequirements,
  })
    .filter(([, requirements]) => requirements.includes(undefined))
    .map(
      ([name, requirements]) =>
        `spec.resourceAttributes.${name} ${requirements.some(Boolean) ? 'partially ' : ''}ignored due to parse error`,
    );
  return {
    fieldSelector: fieldRequirements.flatMap((requirement) => requirement ?? []),
    evaluationError: errors.join('; '),
  };
}

/** Returns `[undefined]`, which stands for one invalid requirement, if the selector is malformed. */
function parseRawSelector<T>(parse: (text: string) => T[], text = ''): (T | undefined)[] {
  try {
    return parse(text);
  } catch (error) {
    if (error instanceof ApiError) return [undefined];
    throw error;
  }
}
