/** Finds the uses of ML-DSA with which a port would be ready, and then fail its handshakes. */
import { X509Certificate } from 'node:crypto'
import type { SecureVersion } from 'node:tls'
import { isMlDsaOid } from '../../platform/tls/signature.ts'

/**
 * Go 1.27 verifies ML-DSA signatures on certificates, but leaves them out of the `signature_algorithms_cert` extension that it sends.
 * OpenSSL presents a leaf only if that extension lists the leaf's signature, and has no setting to ignore the list. A client port with
 * such a leaf would therefore serve neither etcdctl nor Kubernetes. Peers send no such extension, and OpenSSL checks neither the leaf's
 * own key nor the other certificates of the chain against it.
 *
 * @param pem the certificate that the port presents
 * @throws Error with the reason and the remedy
 */
export function checkMlDsa(pem: Buffer, isClientPort: boolean, maxVersion: SecureVersion | undefined): void {
  const { publicKey, signatureAlgorithmOid } = new X509Certificate(pem)
  if (isClientPort && isMlDsaOid(signatureAlgorithmOid)) {
    throw new Error(
      'its CA has signed it with ML-DSA, and OpenSSL cannot present such a certificate to Go clients such as etcdctl. ' +
        'Issue it from a CA with an ECDSA, RSA or Ed25519 key. Its own key and the CAs above that one may use ML-DSA',
    )
  }
  if (maxVersion === 'TLSv1.2' && publicKey.asymmetricKeyType?.startsWith('ml-dsa')) {
    throw new Error('its ML-DSA key needs TLS 1.3: remove --tls-max-version=TLS1.2, or use another type of key')
  }
}
