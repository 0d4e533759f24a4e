/**
 * Lets xterm.js set its styles. When a terminal opens, xterm.js writes CSS rules into `<style>` elements,
 * which the page's Content-Security-Policy forbids. While `openTerminal` runs, style elements are replaced by
 * plain elements. The text written into them, then or later, is copied to a constructed style sheet. The
 * policy allows constructed style sheets, because only the page's own scripts can create them.
 */
export function withConstructedStyles(openTerminal: () => void): { dispose(): void } {
  const sheets: { readonly sheet: CSSStyleSheet; readonly observer: MutationObserver }[] = [];
  const createStyleSubstitute = (): HTMLElement => {
    const element = originalCreateElement('kubelab-style');
    element.hidden = true;
    const sheet = new CSSStyleSheet();
    document.adoptedStyleSheets.push(sheet);
    const observer = new MutationObserver(() => sheet.replaceSync(element.textContent ?? ''));
    observer.observe(element, { childList: true, characterData: true, subtree: true });
    sheets.push({ sheet, observer });
    return element;
  };
  const originalCreateElement = document.createElement.bind(document);
  const patchedCreateElement = (name: string) =>
    name === 'style' ? createStyleSubstitute() : originalCreateElement(name);
  Object.defineProperty(document, 'createElement', { value: patchedCreateElement, configurable: true });
  try {
    openTerminal();
  } finally {
    Reflect.deleteProperty(document, 'createElement');
  }
  return {
    dispose: () => {
      for (const { observer } of sheets) observer.disconnect();
      const terminalSheets = new Set(sheets.map(({ sheet }) => sheet));
      document.adoptedStyleSheets = document.adoptedStyleSheets.filter((sheet) => !terminalSheets.has(sheet));
    },
  };
}
