import { signal } from '@preact/signals';
import type { ComponentType } from 'preact';

/**
 * Returns a component whose code is loaded when it is first shown. The component renders nothing until its
 * code has loaded.
 */
export function lazyComponent<Props extends object>(
  load: () => Promise<ComponentType<Props>>,
): ComponentType<Props> {
  const loadedComponent = signal<ComponentType<Props>>(() => null);
  const LoadFailure = () => (
    <p class="load-failure" role="alert">
      Part of the dashboard could not be loaded. Reload the page.
    </p>
  );
  let isRequested = false;
  return (props: Props) => {
    if (!isRequested)
      load().then(
        (component) => (loadedComponent.value = component),
        () => (loadedComponent.value = LoadFailure),
      );
    isRequested = true;
    const Component = loadedComponent.value;
    return <Component {...props} />;
  };
}
