/**
 * Makes the browser ask before it reloads, closes or leaves the page while `hasUnsavedWork` returns true.
 * Browsers show their own text, and ask only after the user has interacted with the page.
 */
export function guardUnload(hasUnsavedWork: () => boolean): void {
  addEventListener('beforeunload', (event) => {
    if (hasUnsavedWork()) event.preventDefault();
  });
}
