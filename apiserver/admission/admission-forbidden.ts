// Builds the 403 Forbidden error with which an admission plugin rejects a request.
import { forbidden, type ApiError } from '../apimachinery/api-error.js';
import { displayName, type AdmissionRequest } from './chain.js';

export const admissionForbidden = (request: AdmissionRequest, message: string): ApiError =>
  forbidden(request.resource, displayName(request), message);
