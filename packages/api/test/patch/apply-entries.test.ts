import t from 'tap';
import { applyIntent, configMapKind, defineSchemaTypes } from '../../src/index.js';

t.test(
  'in server-side apply, an omitted map stays only if another manager has applied one of its fields',
  async (t) => {
    t.teardown(defineSchemaTypes('free', { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }));
    const kind = { ...configMapKind, schema: 'free' };
    const context = { kind, manager: 'a', subresource: '', nowMs: 0, force: false };
    const emptyObject = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
    // Manager a applies the schemaless field `free.a`, and manager b owns `free.b` through the given
    // operation. Returns what is left of `free` after manager a applies an object without that map.
    const remainingFields = (operation: 'Apply' | 'Update') => {
      const liveObject = applyIntent(context, undefined, { ...emptyObject, free: { a: 1 } });
      const fieldsV1 = { 'f:free': { 'f:b': {} } };
      liveObject.metadata.managedFields?.push({
        manager: 'b',
        operation,
        apiVersion: 'v1',
        fieldsType: 'FieldsV1',
        fieldsV1,
      });
      return applyIntent(context, { ...liveObject, free: { a: 1, b: 1 } }, emptyObject).free;
    };
    t.strictSame(remainingFields('Apply'), { b: 1 });
    t.equal(remainingFields('Update'), undefined);
  },
);
