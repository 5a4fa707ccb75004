// Builds the error that kube-apiserver returns when a plugin fails without a Status: code 500, no
// reason and the plain message.
import { ApiError } from '../../../apimachinery/api-error.js';

export const unclassifiedError = (error: unknown): ApiError =>
  new ApiError(500, '', error instanceof Error ? error.message : String(error));
