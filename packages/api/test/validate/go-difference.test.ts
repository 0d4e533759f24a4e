// Tests `goDifference`, which produces the unified diff that Kubernetes appends to errors about immutable
// fields.

import t from 'tap';
import { goDifference } from '../../src/go/difference.js';

t.test('a diff has three lines of context, for short and for very long values', async (t) => {
  for (const length of [20, 5_000]) {
    const oldList = Array.from({ length }, (_, at) => at);
    t.equal(goDifference(oldList, oldList), '');
    t.equal(
      goDifference(
        oldList,
        oldList.map((item) => (item === 5 ? 'x' : item)),
      ),
      '@@ -4,7 +4,7 @@\n  2,\n  3,\n  4,\n- 5,\n+ "x",\n  6,\n  7,\n  8,\n',
    );
  }
});
