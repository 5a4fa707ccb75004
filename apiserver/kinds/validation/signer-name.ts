// Validates signer names such as `example.com/signer`: a domain of at least two labels, and a path.
import { stringOrEmpty } from '../../apimachinery/kube-object.ts';
import {
  validateDns1123Label,
  validateDns1123Subdomain,
} from '../../apimachinery/validation/names.ts';
import { type FieldValidator, mustBeNonEmpty } from './validators.ts';

/** The signer of kubelet client certificates, which a controller may approve automatically. */
export const kubeletClientSigner = 'kubernetes.io/kube-apiserver-client-kubelet';

/** Allows for `<domain>/<namespace>.<name>`, whose parts have up to 253, 63 and 253 bytes. */
const maxSignerNameBytes = 571;

export const signerName: FieldValidator = mustBeNonEmpty((value, ctx) => {
  const signer = stringOrEmpty(value);
  const segments = signer.split('/');
  const [domain = '', path = ''] = segments;
  if (segments.length !== 2) {
    const message =
      "must be a fully qualified domain and path of the form 'example.com/signer-name'";
    ctx.invalid('', signer, message);
    return;
  }
  const reject = (part: string, label: string, errors: readonly string[]): void => {
    for (const detail of errors)
      ctx.invalid('', part, `validating label ${JSON.stringify(label)}: ${detail}`);
  };
  for (const label of domain.split('.', maxSignerNameBytes))
    reject(domain, label, validateDns1123Label(label));
  if (!domain.includes('.'))
    ctx.invalid('', domain, 'should be a domain with at least two segments separated by dots');
  reject(path, path, validateDns1123Subdomain(path));
  if (Buffer.byteLength(signer) > maxSignerNameBytes) ctx.tooLong('', maxSignerNameBytes);
});
