import { messageOf } from '@kubelab/world/helpers';
import { useSignal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';
import { Notice } from './ui/notice.js';
import type { View } from './view.js';

/** A view, or another part of the dashboard that is loaded on first use. */
export type Lazy = Pick<View, 'title' | 'load'>;

const loaded = new Map<Lazy, ComponentType>();
/**
 * Caches each import promise. A repeated import would neither wait for the view's stylesheet nor fail if it
 * is missing.
 */
const loading = new Map<Lazy, ReturnType<Lazy['load']>>();

function load(view: Lazy): ReturnType<Lazy['load']> {
  const result = loading.get(view) ?? view.load();
  loading.set(view, result);
  return result;
}

/** Starts loading a view that will be shown soon. LazyView reports errors. */
export function preloadView(view: Lazy | undefined): void {
  if (view !== undefined) load(view).catch(() => undefined);
}

/** Shows a view, which is loaded on first use. */
export function LazyView({ view }: { readonly view: Lazy }) {
  const currentComponent = useSignal(loaded.get(view));
  const errorMessage = useSignal('');
  useEffect(() => {
    let isCancelled = false;
    currentComponent.value = loaded.get(view);
    errorMessage.value = '';
    if (currentComponent.value !== undefined) return;
    load(view).then(
      ({ default: component }) => {
        loaded.set(view, component);
        if (!isCancelled) currentComponent.value = component;
      },
      (failure: unknown) => {
        if (!isCancelled) errorMessage.value = messageOf(failure);
      },
    );
    return () => {
      isCancelled = true;
    };
  }, [view]);
  if (errorMessage.value !== '')
    return (
      <Notice tone="bad" title={`${view.title} could not be loaded`}>
        {errorMessage.value}. Reload the page to try again.
      </Notice>
    );
  const Component = loaded.get(view) ?? currentComponent.value;
  return Component === undefined ? <div class="loading" aria-busy="true" /> : <Component />;
}
