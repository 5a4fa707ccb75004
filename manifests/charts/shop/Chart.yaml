# This chart has a deliberate mistake, which `frontdesk try` explains.
apiVersion: v2
name: shop
version: 1.0.0
