/** Matches an IPv4 or IPv6 loopback address without brackets. */
export const loopbackAddress = /^(?:127\.|::1$)/;
