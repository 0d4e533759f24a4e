import {
  type ExpressionWarning,
  type FieldType,
  findKind,
  type KindInfo,
  type NamedRuleWithOperations,
  objectType,
  type ValidatingAdmissionPolicy,
  type Variable,
} from '@kubelab/api';
import {
  CelEnvironment,
  CompileError,
  escapeName,
  type Field,
  listOf,
  mapOf,
  structOf,
  type Type,
  types,
} from '@kubelab/api/cel';
import type { AdmissionOptions } from '../contract.js';
import { authorizerTypes } from './expressions.js';
import { requestType } from './request-type.js';

/** Kubernetes checks at most this many kinds per rule. */
const kindsMax = 10;

type KindLookup = Pick<AdmissionOptions, 'customKind' | 'groupVersions'>;

/**
 * Returns a warning for each expression of a policy that does not fit the schemas of the kinds in its rules,
 * such as one with a misspelled field. The texts are those of Kubernetes
 * (https://kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/#type-checking).
 */
export function typeWarnings({ spec }: ValidatingAdmissionPolicy, lookup: KindLookup): ExpressionWarning[] {
  const { matchConstraints, validations = [], variables = [], paramKind } = spec ?? {};
  const schemas = new SchemaTypes();
  const paramsKind =
    paramKind === undefined ? undefined : resolveKind(lookup, paramKind.apiVersion, paramKind.kind);
  const environments = kindsInRules(matchConstraints?.resourceRules ?? [], lookup).map((kind) => {
    const object = schemas.kindType(kind);
    const declarations = {
      ...authorizerTypes,
      object,
      oldObject: object,
      request: requestType,
      namespaceObject: schemas.schemaType('io.k8s.api.core.v1.Namespace'),
      ...(paramsKind === undefined ? {} : { params: schemas.kindType(paramsKind) }),
    };
    return { kind, environment: new CelEnvironment({ variables: withVariables(declarations, variables) }) };
  });
  const checkExpression = (fieldRef: string, expression = ''): ExpressionWarning[] => {
    const messages = environments.flatMap(({ kind: { group, version, kind }, environment }) => {
      const typeOrError = expression === '' ? undefined : inferType(environment, expression);
      return typeOrError instanceof CompileError
        ? [`${group}/${version}, Kind=${kind}: ${typeOrError.message}\n`]
        : [];
    });
    return messages.length === 0 ? [] : [{ fieldRef, warning: messages.join('\n') }];
  };
  return validations.flatMap(({ expression, messageExpression }, index) => [
    ...checkExpression(`spec.validations[${index}].expression`, expression),
    ...checkExpression(`spec.validations[${index}].messageExpression`, messageExpression),
  ]);
}

function inferType(environment: CelEnvironment, expression: string): Type | CompileError {
  try {
    return environment.compile(expression).type;
  } catch (error) {
    if (error instanceof CompileError) return error;
    throw error;
  }
}

/**
 * Adds `variables`, whose fields have the types of their expressions. A variable can refer only to variables
 * that are declared before it.
 */
function withVariables(
  declarations: Readonly<Record<string, Type>>,
  variables: readonly Variable[],
): Readonly<Record<string, Type>> {
  const fields = new Map<string, Field>();
  for (const { name, expression } of variables) {
    const environment = new CelEnvironment({
      variables: { ...declarations, variables: structOf('variables', new Map(fields)) },
    });
    const type = inferType(environment, expression);
    fields.set(name, { type: type instanceof CompileError ? types.dyn : type, property: name });
  }
  return { ...declarations, variables: structOf('variables', fields) };
}

function resolveKind({ customKind }: KindLookup, apiVersion = '', kind = ''): KindInfo | undefined {
  const slashIndex = apiVersion.indexOf('/');
  const [group, version] = [apiVersion.slice(0, Math.max(0, slashIndex)), apiVersion.slice(slashIndex + 1)];
  return findKind({ group, version, kind }) ?? customKind?.(group, version, kind);
}

/** Returns the kinds that rules name without wildcards, sorted like in Kubernetes. */
function kindsInRules(rules: readonly NamedRuleWithOperations[], { groupVersions }: KindLookup): KindInfo[] {
  const matchedKinds = new Set<KindInfo>();
  for (const { apiGroups = [], apiVersions = [], resources = [] } of rules) {
    if ([...apiGroups, ...apiVersions].some((name) => name.includes('*'))) continue;
    const ruleKinds = groupVersions()
      .filter(({ group, version }) => apiGroups.includes(group) && apiVersions.includes(version))
      .flatMap(({ kinds }) => kinds.filter(({ resource }) => resources.includes(resource)))
      .slice(0, kindsMax);
    for (const kind of ruleKinds) matchedKinds.add(kind);
    if (ruleKinds.length === kindsMax) break;
  }
  const keyOf = ({ group, version, kind }: KindInfo) => `${group}/${version}/${kind}`;
  return [...matchedKinds].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

type Scalar = Extract<FieldType, { is: 'scalar' }>['scalar'];

const scalarTypes: Readonly<Record<Scalar, Type>> = {
  string: types.string,
  boolean: types.bool,
  number: types.double,
  int32: types.int,
  int64: types.int,
  time: types.timestamp,
  microTime: types.timestamp,
  bytes: types.bytes,
  quantity: types.dyn,
  intOrString: types.dyn,
  any: types.dyn,
};

/** Derives CEL types from the schemas of kinds. */
class SchemaTypes {
  readonly #cache = new Map<string, Type>();

  kindType({ schema }: KindInfo): Type {
    return this.schemaType(schema);
  }

  schemaType(schema: string): Type {
    const cached = this.#cache.get(schema);
    if (cached !== undefined) return cached;
    // Register a placeholder first, because a schema may contain itself.
    this.#cache.set(schema, types.dyn);
    const fields = new Map<string, Field>();
    for (const { name, type } of objectType(schema).values()) {
      const escaped = escapeName(name);
      if (escaped !== undefined) fields.set(escaped, { type: this.#fieldType(type), property: name });
    }
    const type = fields.size === 0 ? types.dyn : structOf(schema, fields);
    this.#cache.set(schema, type);
    return type;
  }

  #fieldType(type: FieldType): Type {
    switch (type.is) {
      case 'scalar':
        return scalarTypes[type.scalar];
      case 'list':
        return listOf(this.#fieldType(type.of));
      case 'map':
        return mapOf(types.string, this.#fieldType(type.of));
      case 'object':
        return this.schemaType(type.name);
      default:
        return type satisfies never;
    }
  }
}
