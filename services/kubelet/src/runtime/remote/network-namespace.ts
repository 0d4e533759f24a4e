interface SandboxInfo {
  readonly runtimeSpec?: {
    readonly linux?: { readonly namespaces?: readonly { readonly type: string; readonly path?: string }[] };
  } | null;
}

/** Finds a pod's own network namespace in the verbose status of its sandbox. CRI has no field for it. */
export function networkNamespaceOf(infoJson = '{}'): string | undefined {
  const { runtimeSpec }: SandboxInfo = JSON.parse(infoJson);
  return runtimeSpec?.linux?.namespaces?.find(({ type }) => type === 'network')?.path;
}
