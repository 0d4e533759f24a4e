// The types, limits and error class that the code for pulling and storing OCI images shares.

/** A descriptor of OCI's image-spec: what a blob is, and how to check it. */
export interface Descriptor {
  readonly mediaType?: string;
  /** `sha256:HEX` or `sha512:HEX`. */
  readonly digest: string;
  readonly size: number;
  readonly platform?: Platform;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Names as in Go: `linux`, `amd64`, `v7`. */
export interface Platform {
  readonly os?: string;
  readonly architecture?: string;
  readonly variant?: string;
}

/** An image for several platforms. */
export interface ImageIndex {
  readonly manifests?: readonly Descriptor[];
}

/** An image for one platform. */
export interface Manifest {
  readonly config: Descriptor;
  readonly layers: readonly Descriptor[];
}

/** The part of an image's configuration that a runtime needs. */
export interface ImageConfig {
  /** Digests of the uncompressed layers. */
  readonly rootfs?: { readonly diff_ids?: readonly string[] };
  readonly config?: {
    readonly Entrypoint?: readonly string[] | null;
    readonly Cmd?: readonly string[] | null;
    readonly Env?: readonly string[] | null;
    readonly WorkingDir?: string;
    readonly StopSignal?: string;
    readonly Volumes?: Readonly<Record<string, unknown>> | null;
    readonly User?: string;
  };
}

/** An image in the store. All its blobs are present. */
export interface StoredImage {
  /** The complete name, such as `docker.io/library/nginx:1.27`. */
  readonly name: string;
  /**
   * The digest that the registry has for this name. For a multi-platform image, this is the digest of the
   * index.
   */
  readonly digest: string;
  /** The manifest for this machine's platform. */
  readonly manifest: Descriptor;
  /** `registry`: can be pulled again. `file`: `kubelab image load` added it. */
  readonly source: 'registry' | 'file';
  readonly createdAtMs: number;
}

export interface Credentials {
  readonly username: string;
  readonly password: string;
}

/**
 * Limits of responses whose size is not known in advance: manifests and tokens. The same as in containerd.
 */
export const manifestBytesMax = 8 * 1024 * 1024;
export const tokenBytesMax = 1024 * 1024;
/** Attempts for one request, with pauses between them. */
export const attemptsMax = 5;
/** The longest pause that a registry can ask for with Retry-After. If it asks for more, the pull fails. */
export const retryAfterMsMax = 60_000;
/** A connection without data for this long is broken. */
export const idleMsMax = 30_000;
/** Blobs of one image that are fetched at the same time. The same as in containerd. */
export const parallelDownloadsMax = 3;
/** OCI's image-spec has no limit; Docker stops at 127. */
export const layersMax = 127;
/** The maximum nesting depth of image indexes. */
export const indexDepthMax = 8;

/** The reason why an image is not available. */
export type RegistryErrorCode =
  /** The registry has no such image, or none for this platform. */
  | 'notFound'
  /** The credentials are missing or wrong. */
  | 'denied'
  /** No usable response: try again later. */
  | 'unavailable'
  /** The image is damaged or has an unsupported format. */
  | 'invalid';

/** A failure to pull or load an image. The message is shown to users and never contains credentials. */
export class RegistryError extends Error {
  override readonly name = 'RegistryError';
  readonly code: RegistryErrorCode;

  constructor(code: RegistryErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
