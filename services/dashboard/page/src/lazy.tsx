import { messageOf } from '@kubelab/world/helpers';
import { useSignal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Notice } from './ui/notice.js';
import type { View } from './view.js';

/** A view, or another part of the dashboard that is loaded on first use. */
export type LazyModule = Pick<View, 'title' | 'load'>;

const loadedComponents = new Map<LazyModule, ComponentType>();
/**
 * Caches each import promise. A repeated import would neither wait for the view's stylesheet nor fail if it
 * is missing.
 */
const importPromises = new Map<LazyModule, ReturnType<LazyModule['load']>>();

function importOnce(view: LazyModule): ReturnType<LazyModule['load']> {
  const result = importPromises.get(view) ?? view.load();
  importPromises.set(view, result);
  return result;
}

/** Starts loading a view that will be shown soon. LazyView reports errors. */
export function preloadView(view: LazyModule | undefined): void {
  if (view !== undefined) importOnce(view).catch(() => undefined);
}

/** Shows a view, which is loaded on first use. */
export function LazyView({ view }: { readonly view: LazyModule }) {
  const currentComponent = useSignal(loadedComponents.get(view));
  const errorMessage = useSignal('');
  useLayoutEffect(() => {
    let isCancelled = false;
    currentComponent.value = loadedComponents.get(view);
    errorMessage.value = '';
    if (currentComponent.value !== undefined) return;
    importOnce(view).then(
      ({ default: component }) => {
        loadedComponents.set(view, component);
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
  const Component = loadedComponents.get(view) ?? currentComponent.value;
  return Component === undefined ? <div class="loading" aria-busy="true" /> : <Component />;
}
