import type { Scenario } from '../../contract.js';

/** Certificate requests of `CN=a` from `openssl req`, in DER. */
const csrsByAlgorithm = {
  rsa: `MIIBSzCBtQIBADAMMQowCAYDVQQDDAFhMIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQCq2knD7kglSus6RG7u06XMGGzH
BmhBmTwgFqYZ6QyJmbYIqrzD2YPcfmswjLDaQq3OZii8mOurtlC6m/L6iCbFWnVo9uvwbN/uAcvOw+3eJgbU1qGCro3BEyJt
E6G4WDZG1/9OKgMhA2llIphF0b04v2fI4zvWmX235SQ77SLX4wIDAQABoAAwDQYJKoZIhvcNAQELBQADgYEACW+f71s981Kj
p1atYxeQE6po6IOuvFdonplWph4m9uKIrnI2jB1A3IKuGshijTnb63cHmzUNYYU4ybbTGBw7cG6FT9jkln9Ms/Ojp+g0TehF
iqfPiS0mACrRsvS6j3+Odco8IrkDmv7ctcwEEGAdz1F5l/I/C9fuCiGpeTquIxc=`,
  p521: `MIIBTjCBsQIBADAMMQowCAYDVQQDDAFhMIGbMBAGByqGSM49AgEGBSuBBAAjA4GGAAQBOJng0+yLUQlSznrTqmkTMB9a7o4g
3ehyNQuuTZwnY57PQC6BCdd3tYKMAKhACz4Bpwejxe3euJZUVPUZPqygpsEBsZE6mbrIFfKw9dagT3H6OBDkpvADGz21Kx3Z
cLnLn8e47P5zq4mKju2N+wsDDPuDcVIcyEhdILmGApc3RObkM6OgADAKBggqhkjOPQQDAgOBiwAwgYcCQgFHCe/cfwB+RWPt
FxnrMQj82RPwkxnDczXlMSyNysZPtErISHuxJamMIEXgGVZLalZhlTkHcxRR8wSAlSccczK2GQJBAra97GDECSaskioYSJAG
Dv8P0mB2Xi1Ak3rF04Zs9sI3cFr1gvK98ei4Ux1cDbVuVyrDZwKGM3EM71jh44ztI+w=`,
  ed25519: `MIGLMD8CAQAwDDEKMAgGA1UEAwwBYTAqMAUGAytlcAMhAKng5j35k4fOj95pJhvRPPB6yXhAa14Q7PKN4s/rKRKWoAAwBQYD
K2VwA0EAbK+Aa30deVWSNDZvUsXjZErQGorzg/kPEH/g77pwCYchSDH4UjoTbGBMQpCcfeR2RyA4mNqBMY+xJgFeXY5XBw==`,
};

/** Compares how Kubernetes and kubelab verify the signature of a CertificateSigningRequest. */
export const signatureScenario: Scenario = {
  name: 'api-request-signatures',
  async run(session) {
    const submitCsr = (label: string, der: Buffer) => {
      const pem = `-----BEGIN CERTIFICATE REQUEST-----\n${der.toString('base64')}\n-----END CERTIFICATE REQUEST-----\n`;
      const spec = { request: btoa(pem), signerName: 'example.com/a', usages: ['client auth'] };
      const path = '/apis/certificates.k8s.io/v1/certificatesigningrequests?dryRun=All';
      return session.request({ label, method: 'POST', path, body: { metadata: { name: 'a' }, spec } });
    };
    for (const [algorithm, base64Der] of Object.entries(csrsByAlgorithm)) {
      const der = Buffer.from(base64Der, 'base64');
      await submitCsr(algorithm, der);
      // Change the subject from CN=a to CN=b, which invalidates the signature.
      der.write('b', der.indexOf('\x01a') + 1);
      await submitCsr(`${algorithm} with a changed subject`, der);
    }
  },
};
