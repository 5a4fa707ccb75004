"""
A kopf operator that creates a Secret with a random password for each Password.
Start it with `kopf run --all-namespaces passwords.py`.
"""

from secrets import token_urlsafe

import kopf
from kubernetes import client


@kopf.on.create("example.com", "passwords", backoff=1)
def create(name, namespace, spec, **_):
    secret = {"metadata": {"name": name}, "stringData": {"password": token_urlsafe(spec.get("bytes", 24))}}
    kopf.adopt(secret)
    try:
        client.CoreV1Api().create_namespaced_secret(namespace, secret)
    except client.ApiException as error:
        # After a crash or a lost response, the Secret exists and must keep its password.
        if error.status != 409:
            raise
