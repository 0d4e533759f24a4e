import {
  additionalOf,
  deepEqual,
  type FieldError,
  fieldErrors,
  isEmbedded,
  isObject,
  itemsOf,
  oldItem,
  parseFieldPath,
  propertiesOf,
  propertyOf,
  type Schema,
} from '@kubelab/api';
import {
  type Budget,
  BudgetError,
  budgetOf,
  CelEnvironment,
  type CelProgram,
  CompileError,
  EvaluationError,
  fromJson,
  Optional,
  optionalOf,
  type Type,
  types,
  type Value,
} from '@kubelab/api/cel';
import { childCount, RuleCosts } from './rule-costs.js';
import { itemName, propertyName, type SchemaType, SchemaTypes, valueName } from './schema-type.js';

/** Kubernetes' cost limits for one rule and for all rules of an object. */
const ruleCostMax = 1_000_000;
const objectCostMax = 10_000_000;
const messageBytesMax = 5_120;
const rulesMax = 1_000;

type Rule = NonNullable<Schema['x-kubernetes-validations']>[number];

interface CompiledRule {
  readonly rule: Rule;
  readonly program: CelProgram;
  readonly message: CelProgram | undefined;
  readonly usesOldSelf: boolean;
  /** Relative to the field with the rule. Begins with a dot or bracket. */
  readonly fieldPath: string;
}

/** The rules of a schema and of its nested schemas. */
interface Node {
  readonly schema: Schema;
  readonly type: Type;
  readonly rules: readonly CompiledRule[];
  readonly properties: ReadonlyMap<string, Node>;
  readonly items: Node | undefined;
  readonly additional: Node | undefined;
}

export interface CompiledRules {
  /** Errors in the rules themselves. A definition with such errors is rejected. */
  readonly errors: readonly FieldError[];
  /** Errors about rules that could take too long. Only new rules are rejected for them. */
  readonly costErrors: readonly FieldError[];
  readonly isEmpty: boolean;
  /** Evaluates the rules for an object. `old` is the object that an update replaces. Never throws. */
  validate(object: unknown, old: unknown): FieldError[];
}

/** Compiles all x-kubernetes-validations of a schema. `path` is the schema's position in its definition. */
export function compileRules(schema: Schema, path: string): CompiledRules {
  const compiler = new Compiler(schema);
  const place = { path, name: 'object', isResource: true, comparable: true, count: 1 };
  const root = compiler.node(schema, place);
  const { errors } = compiler;
  if (compiler.count > rulesMax) errors.push(fieldErrors.tooMany(path, compiler.count, rulesMax));
  return {
    errors,
    costErrors: compiler.costs.finish(path),
    isEmpty: root === undefined,
    validate: (object, old) => {
      if (root === undefined || errors.length > 0) return [];
      const run = new Run();
      run.node(root, object, old, '');
      return run.errors;
    },
  };
}

interface Place {
  readonly path: string;
  /** The name of the schema's type in error messages. */
  readonly name: string;
  /** How often the schema's values can occur in an object. Undefined if there is no limit. */
  readonly count: number | undefined;
  readonly isResource: boolean;
  /** Whether the value from before an update can be determined. */
  readonly comparable: boolean;
}

/** Adds the schemas that have rules, or contain one with rules. Most schemas of a large definition do not. */
function findRuled(schema: Schema, found: Set<Schema>): boolean {
  let isRuled = (schema['x-kubernetes-validations'] ?? []).length > 0;
  const { properties = {} } = schema;
  for (const name of Object.keys(properties)) {
    const property = properties[name];
    if (property !== undefined && findRuled(property, found)) isRuled = true;
  }
  for (const inner of [itemsOf(schema), additionalOf(schema)])
    if (inner !== undefined && findRuled(inner, found)) isRuled = true;
  if (isRuled) found.add(schema);
  return isRuled;
}

class Compiler {
  readonly costs = new RuleCosts();
  readonly #types = new SchemaTypes();
  readonly #ruled = new Set<Schema>();
  readonly errors: FieldError[] = [];
  count = 0;

  constructor(schema: Schema) {
    findRuled(schema, this.#ruled);
  }

  node(schema: Schema, place: Place): Node | undefined {
    if (!this.#ruled.has(schema)) return undefined;
    const { path, name: own, comparable } = place;
    const count = childCount(schema, place.count);
    const inside = comparable && schema['x-kubernetes-map-type'] !== 'atomic';
    const properties = new Map<string, Node>();
    for (const [name, property] of propertiesOf(schema)) {
      const inner = this.node(property, {
        path: `${path}.properties[${name}]`,
        name: propertyName(own, name),
        count,
        isResource: isEmbedded(property),
        comparable: inside,
      });
      if (inner !== undefined) properties.set(name, inner);
    }
    const items = itemsOf(schema);
    const additional = additionalOf(schema);
    const itemsNode =
      items === undefined
        ? undefined
        : this.node(items, {
            path: `${path}.items`,
            name: itemName(own),
            count,
            isResource: isEmbedded(items),
            comparable: comparable && schema['x-kubernetes-list-type'] === 'map',
          });
    const additionalNode =
      additional === undefined
        ? undefined
        : this.node(additional, {
            path: `${path}.additionalProperties`,
            name: valueName(own),
            count,
            isResource: isEmbedded(additional),
            comparable: inside,
          });
    const validations = schema['x-kubernetes-validations'] ?? [];
    this.count += validations.length;
    const { type, rules } = this.#rules(schema, validations, place);
    return { schema, type, rules, properties, items: itemsNode, additional: additionalNode };
  }

  #rules(schema: Schema, own: readonly Rule[], place: Place): { type: Type; rules: CompiledRule[] } {
    if (own.length === 0 || this.count > rulesMax) return { type: types.dyn, rules: [] };
    const found = this.#types.of(schema, place.isResource, place.name) ?? { type: types.dyn, bytesMin: 2 };
    // Rules are not evaluated for null.
    const type = { ...found.type, isNullable: false };
    const environments = [type, optionalOf(type)].map(
      (oldSelf) => new CelEnvironment({ variables: { self: type, oldSelf } }),
    );
    const rules = own.flatMap((rule, at) => {
      const environment = environments[rule.optionalOldSelf === true ? 1 : 0];
      const path = `${place.path}.x-kubernetes-validations[${at}]`;
      return environment === undefined
        ? []
        : this.#rule(environment, { schema, found }, rule, { ...place, path });
    });
    return { type, rules };
  }

  #rule(
    environment: CelEnvironment,
    { schema, found }: { readonly schema: Schema; readonly found: SchemaType },
    rule: Rule,
    place: Place,
  ): CompiledRule[] {
    const { path, count } = place;
    const before = this.errors.length;
    if (rule.rule.trim() === '') {
      this.errors.push(fieldErrors.required(`${path}.rule`, 'rule is not specified'));
      return [];
    }
    const compile = (what: 'rule' | 'messageExpression', text: string) => {
      const field = `${path}.${what}`;
      const program = this.#compile(environment, text, what, field);
      const cost = program?.estimate().max ?? 0;
      this.costs.add(what, { field, cost, count, bytesMin: found.bytesMin });
      return program;
    };
    const program = compile('rule', rule.rule);
    const message =
      rule.messageExpression === undefined ? undefined : compile('messageExpression', rule.messageExpression);
    const usesOldSelf = [program, message].some((compiled) => compiled?.variables.has('oldSelf') === true);
    if (program !== undefined) this.errors.push(...ruleFieldErrors(schema, rule, place, usesOldSelf));
    if (program === undefined || this.errors.length > before) return [];
    return [{ rule, program, message, usesOldSelf, fieldPath: rule.fieldPath ?? '' }];
  }

  #compile(
    environment: CelEnvironment,
    text: string,
    what: 'rule' | 'messageExpression',
    field: string,
  ): CelProgram | undefined {
    const refuse = (why: string) => void this.errors.push(fieldErrors.invalid(field, text, why));
    try {
      const program = environment.compile(text);
      const wanted = what === 'rule' ? 'bool' : 'string';
      if (program.type.kind === wanted) return program;
      refuse(
        what === 'rule'
          ? 'cel expression must evaluate to a bool'
          : 'messageExpression must evaluate to a string',
      );
    } catch (error) {
      if (!(error instanceof CompileError)) throw error;
      refuse(`${what === 'rule' ? '' : 'messageExpression '}compilation failed: ${error.message}`);
    }
    return undefined;
  }
}

const reasons = ['FieldValueInvalid', 'FieldValueForbidden', 'FieldValueRequired', 'FieldValueDuplicate'];

function ruleFieldErrors(
  schema: Schema,
  rule: Rule,
  { path, comparable }: Place,
  usesOldSelf: boolean,
): FieldError[] {
  const errors: FieldError[] = [];
  const { message, messageExpression, reason, fieldPath, optionalOldSelf } = rule;
  if (message !== undefined && message.trim() === '' && message !== '')
    errors.push(fieldErrors.invalid(`${path}.message`, message, 'message must be non-empty if specified'));
  if (message !== undefined && /\n/.test(message.trim()))
    errors.push(fieldErrors.invalid(`${path}.message`, message, 'message must not contain line breaks'));
  if (/\n/.test(rule.rule.trim()) && (message ?? '') === '' && (messageExpression ?? '') === '')
    errors.push(
      fieldErrors.required(`${path}.message`, 'message must be specified if rule contains line breaks'),
    );
  if (messageExpression !== undefined && messageExpression.trim() === '')
    errors.push(fieldErrors.required(`${path}.messageExpression`, 'must be non-empty if specified'));
  if (reason !== undefined && !reasons.includes(reason))
    errors.push(fieldErrors.notSupported(`${path}.reason`, reason, reasons));
  if (usesOldSelf && !comparable)
    errors.push(
      fieldErrors.invalid(
        `${path}.rule`,
        rule.rule,
        `oldSelf cannot be used on the uncorrelatable portion of the schema within ${path.replace(/\.x-kubernetes-validations\[\d+\]$/, '')}`,
      ),
    );
  if (optionalOldSelf !== undefined && !usesOldSelf)
    errors.push(
      fieldErrors.invalid(
        `${path}.optionalOldSelf`,
        optionalOldSelf,
        'may not be set if oldSelf is not used in rule',
      ),
    );
  if (fieldPath !== undefined && fieldPath !== '') {
    const found = parseFieldPath(fieldPath)?.reduce<Schema | undefined>(
      (inner, name) => (inner === undefined ? undefined : (propertyOf(inner, name) ?? additionalOf(inner))),
      schema,
    );
    if (found === undefined)
      errors.push(
        fieldErrors.invalid(
          `${path}.fieldPath`,
          fieldPath,
          'fieldPath must be a valid path: does not refer to a valid field',
        ),
      );
  }
  return errors;
}

/* ---------------------------------------------------------------- evaluation */

interface Context {
  readonly self: Value;
  readonly oldSelf: Value | undefined;
}

class Run {
  readonly errors: FieldError[] = [];
  readonly #budget: Budget = budgetOf(objectCostMax);
  #stopped = false;

  node(node: Node, value: unknown, old: unknown, path: string): void {
    // Rules of nullable fields apply only to non-null values.
    if (value === null || value === undefined || this.#stopped) return;
    this.#rules(node, value, old ?? undefined, path);
    const comparable = node.schema['x-kubernetes-map-type'] !== 'atomic';
    if (Array.isArray(value) && node.items !== undefined)
      for (const [at, item] of value.entries())
        this.node(node.items, item, oldItem(node.schema, old, item), `${path}[${at}]`);
    if (!isObject(value)) return;
    const before = comparable && isObject(old) ? old : {};
    for (const [name, item] of Object.entries(value)) {
      const property = node.properties.get(name);
      if (property !== undefined)
        this.node(property, item, before[name], path === '' ? name : `${path}.${name}`);
      else if (node.additional !== undefined && propertyOf(node.schema, name) === undefined)
        this.node(node.additional, item, before[name], `${path}[${name}]`);
    }
  }

  #rules({ rules, type, schema }: Node, value: unknown, old: unknown, path: string): void {
    if (rules.length === 0) return;
    const self = fromJson(value, type);
    const oldSelf = old === undefined ? undefined : fromJson(old, type);
    for (const compiled of rules) {
      if (this.#stopped) return;
      const { rule, usesOldSelf } = compiled;
      const optional = rule.optionalOldSelf === true;
      if (usesOldSelf && old === undefined && !optional) continue;
      const context = { self, oldSelf: optional ? new Optional(oldSelf) : oldSelf };
      const before = this.errors.length;
      this.#evaluateRule(compiled, context, schema.type ?? '', path);
      // Violations in unchanged values are ignored (KEP-4008), except those of transition rules.
      const mayIgnore = this.errors.length > before && !usesOldSelf && !this.#stopped;
      if (mayIgnore && old !== undefined && deepEqual(value, old)) this.errors.length = before;
    }
  }

  #evaluateRule(compiled: CompiledRule, context: Context, typeName: string, path: string): void {
    const { rule, program, fieldPath } = compiled;
    const shown = path === '' ? '<nil>' : path;
    const refuse = (why: string) => void this.errors.push(fieldErrors.invalid(shown, typeName, why));
    const named = (rule.message ?? '').trim() === '' ? rule.rule.trim() : (rule.message ?? '').trim();
    try {
      if (this.#evaluate(program, context) === true) return;
    } catch (error) {
      if (error instanceof BudgetError) {
        this.#stopped = true;
        refuse(
          this.#budget.left <= 0
            ? 'validation failed due to running out of cost budget, no further validation rules will be run'
            : `'${error.message}': no further validation rules will be run due to call cost exceeds limit for rule: ${named}`,
        );
      } else if (!(error instanceof EvaluationError)) throw error;
      else if (error.message.startsWith('no such overload'))
        refuse(
          `'${error.message}': call arguments did not match a supported operator, function or macro signature for rule: ${named}`,
        );
      else refuse(`${error.message} evaluating rule: ${named}`);
      return;
    }
    const detail =
      this.#message(compiled, context) ??
      ((rule.message ?? '').trim() === '' ? `failed rule: ${rule.rule.trim()}` : (rule.message ?? '').trim());
    const place = path === '' && fieldPath.startsWith('.') ? fieldPath.slice(1) : `${path}${fieldPath}`;
    this.errors.push(errorFor(rule.reason, place === '' ? '<nil>' : place, typeName, detail));
  }

  /**
   * Returns undefined if the expression fails or its result is not a valid message. The
   * rule's fixed message is used then.
   */
  #message({ message }: CompiledRule, context: Context): string | undefined {
    if (message === undefined) return undefined;
    try {
      const text = String(this.#evaluate(message, context)).trim();
      const fits = text !== '' && !text.includes('\n') && Buffer.byteLength(text) <= messageBytesMax;
      return fits ? text : undefined;
    } catch (error) {
      if (error instanceof EvaluationError || error instanceof BudgetError) return undefined;
      throw error;
    }
  }

  #evaluate(program: CelProgram, { self, oldSelf }: Context): Value {
    const variables = (name: string) => (name === 'self' ? self : oldSelf);
    return program.evaluate(variables, { limit: ruleCostMax, budget: this.#budget });
  }
}

function errorFor(reason: string | undefined, path: string, typeName: string, detail: string): FieldError {
  switch (reason) {
    case 'FieldValueForbidden':
      return fieldErrors.forbidden(path, detail);
    case 'FieldValueRequired':
      return fieldErrors.required(path, detail);
    case 'FieldValueDuplicate':
      return fieldErrors.duplicate(path, typeName);
    default:
      return fieldErrors.invalid(path, typeName, detail);
  }
}
