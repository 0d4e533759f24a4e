// Builders for the field schemas in the OpenAPI schema of the Fault CRD.

export const stringSchema = (description: string) => ({ type: 'string', description });
export const durationSchema = (description: string) => ({
  ...stringSchema(`${description} 500ms, 30s, 5m`),
  pattern: '^[+-]?([0-9]+(\\.[0-9]+)?(ms|s|m|h))+$',
});
export const booleanSchema = (description: string) => ({ type: 'boolean', description });
export const rateSchema = (description: string) => ({ type: 'number', minimum: 0, maximum: 1, description });
export const arraySchema = (items: object, maxItems: number, description: string) => ({
  type: 'array',
  items,
  maxItems,
  description,
});

export const integerSchema = (minimum: number, description: string) => ({
  type: 'integer',
  minimum,
  description,
});
