// A client for pods without curl: `node get.mjs URL` prints the response body or the error.
try {
  const response = await fetch(process.argv[2], { signal: AbortSignal.timeout(10_000) });
  process.stdout.write(await response.text());
} catch (error) {
  console.error((error.cause ?? error).message);
  process.exitCode = 1;
}
