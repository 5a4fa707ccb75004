// Validates signer names such as `example.com/signer`: a domain of at least two labels, and a path.
import { isDns1123Label, isDns1123Subdomain } from '../../apimachinery/validation/names.js';
import { type Fact, required } from './validators.js';
import { asText } from './field-accessors.js';

/** The signer of kubelet client certificates, which a controller may approve automatically. */
export const kubeletClient = 'kubernetes.io/kube-apiserver-client-kubelet';

/** Allows for the longest domain, a slash, and five labels separated by dots. */
const bytesMax = 571;

export const signerName: Fact = required((value, at) => {
  const signer = asText(value);
  const segments = signer.split('/');
  const [domain = '', path = ''] = segments;
  if (segments.length !== 2) {
    const form = "must be a fully qualified domain and path of the form 'example.com/signer-name'";
    at.invalid('', signer, form);
    return;
  }
  const refuse = (part: string, label: string, problems: readonly string[]): void => {
    for (const why of problems)
      at.invalid('', part, `validating label ${JSON.stringify(label)}: ${why}`);
  };
  for (const label of domain.split('.', bytesMax)) refuse(domain, label, isDns1123Label(label));
  if (!domain.includes('.'))
    at.invalid('', domain, 'should be a domain with at least two segments separated by dots');
  refuse(path, path, isDns1123Subdomain(path));
  if (signer.length > bytesMax) at.tooLong('', bytesMax);
});
