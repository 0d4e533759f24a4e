import fc from 'fast-check';
import t from 'tap';
import { Heap } from '../src/index.js';

fc.configureGlobal({ seed: 1 });

interface Item {
  readonly value: number;
  position: number;
}

function createHeap(): Heap<Item> {
  return new Heap<Item>({
    isBefore: (a, b) => a.value < b.value,
    onMove: (item, at) => {
      item.position = at;
    },
  });
}

t.test("pop() returns the smallest item, and the heap reports each item's current position", async () => {
  const arbitraryOperations = fc.array(fc.tuple(fc.constantFrom('push', 'pop', 'remove'), fc.nat(20)));
  fc.assert(
    fc.property(arbitraryOperations, (operations) => {
      const heap = createHeap();
      let expectedItems: Item[] = [];
      for (const [operation, value] of operations) {
        const itemToRemove = expectedItems[value % Math.max(1, expectedItems.length)];
        if (operation === 'push') {
          const item = { value, position: -1 };
          heap.push(item);
          expectedItems.push(item);
        } else if (operation === 'pop') {
          const poppedItem = heap.pop();
          if (poppedItem?.value !== expectedItems.map((item) => item.value).sort((a, b) => a - b)[0])
            return false;
          expectedItems = expectedItems.filter((item) => item !== poppedItem);
        } else if (itemToRemove !== undefined) {
          if (heap.removeAt(itemToRemove.position) !== itemToRemove) return false;
          expectedItems = expectedItems.filter((item) => item !== itemToRemove);
        }
        const arePositionsCorrect = expectedItems.every((item) => heap.values()[item.position] === item);
        if (!arePositionsCorrect || heap.size !== expectedItems.length) return false;
      }
      return true;
    }),
  );
});

t.test('removing a position that does not exist changes nothing', async (t) => {
  const heap = createHeap();
  t.equal(heap.pop(), undefined);
  heap.push({ value: 1, position: 0 });
  t.equal(heap.removeAt(1), undefined);
  t.equal(heap.size, 1);
});
