apiVersion: example.com/v1
kind: Website
metadata:
  name: shop
spec:
  domain: shop.example
  image: nginx
  replicas: 1
