// Searches a streamed response for the expected text.

/**
 * Returns a function that takes the next chunk, and reports whether the expected response has appeared.
 * @type {(response: string | undefined) => (chunk: string) => boolean}
 */
export function responseMatcher(response) {
  let isFound = response === undefined;
  let tail = '';
  return (chunk) => {
    if (!isFound) {
      isFound = (tail + chunk).includes(response);
      tail = (tail + chunk).slice(-response.length);
    }
    return isFound;
  };
}
