import t from 'tap';
import { findGrowth } from './growth/growth.js';

const steps = 12_000;
const recentMax = 1_000;

class Planted {
  readonly #leaked = new Map<number, number>();
  readonly #recent: number[] = [];

  add(step: number): void {
    this.#leaked.set(step, step);
    this.#recent.push(step);
    if (this.#recent.length > recentMax) this.#recent.splice(0, recentMax / 4);
  }
}

t.test('a planted leak is found by its name, and a bounded queue is not', { timeout: 300_000 }, async (t) => {
  const planted = new Planted();
  let step = 0;
  const growths = await findGrowth(async (share) => {
    for (; step < share * steps; step += 1) planted.add(step);
  });
  const names = growths.map(({ name }) => name).filter((name) => name.startsWith('Planted.'));
  t.same(names, ['Planted.#leaked']);
});
