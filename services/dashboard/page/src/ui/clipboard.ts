/**
 * Copies text to the clipboard. Returns false if the browser denies access, for example on a remote page
 * served over plain HTTP.
 */
export async function copyText(text: string): Promise<boolean> {
  if (!isSecureContext) return false;
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch (error) {
    if (error instanceof DOMException) return false;
    throw error;
  }
}
