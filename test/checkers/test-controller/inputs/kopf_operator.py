"""Labels each new Widget through a client of its own, and creates one ConfigMap for it."""

import base64
import json
import os
import ssl
import time
import urllib.request

import kopf
import yaml

with open(os.environ["KUBECONFIG"]) as file:
    config = yaml.safe_load(file)
cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
context = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
credential = os.environ["KUBECONFIG"] + ".pem"
with open(credential, "wb") as file:
    file.write(base64.b64decode(user["client-certificate-data"]) + base64.b64decode(user["client-key-data"]))
context.load_cert_chain(credential)
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))


def send(method, path, content_type, body):
    headers = {"Content-Type": content_type}
    opener.open(urllib.request.Request(cluster["server"] + path, json.dumps(body).encode(), headers, method=method)).close()


@kopf.on.create("example.com", "v1", "widgets", backoff=1)
def create(name, namespace, **_):
    path = f"/apis/example.com/v1/namespaces/{namespace}/widgets/{name}"
    send("PATCH", path, "application/merge-patch+json", {"metadata": {"labels": {"seen": "true"}}})
    # This stands for real work. kopf merges events that are less than 0.1 s apart.
    time.sleep(0.25)
    part = {"metadata": {"generateName": f"{name}-"}}
    kopf.append_owner_reference(part)
    send("POST", f"/api/v1/namespaces/{namespace}/configmaps", "application/json", part)
