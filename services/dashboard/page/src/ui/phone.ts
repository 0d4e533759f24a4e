import { signal } from '@preact/signals';

const narrowScreenQuery = matchMedia('(max-width: 500px)');

export const isPhone = signal(narrowScreenQuery.matches);

narrowScreenQuery.addEventListener('change', () => {
  isPhone.value = narrowScreenQuery.matches;
});
