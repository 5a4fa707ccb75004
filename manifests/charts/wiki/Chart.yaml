# This chart installs well, and breaks at its first upgrade. `frontdesk try` finds out why.
apiVersion: v2
name: wiki
version: 1.0.0
appVersion: '2.5.0'
