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
    client.CoreV1Api().create_namespaced_secret(namespace, secret)
