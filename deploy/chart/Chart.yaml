apiVersion: v2
name: quorate
description: A second scheduler that keeps databases running if a host, rack or zone fails
type: application
# Chart and program have the same version.
version: 0.1.0
appVersion: 0.1.0
keywords: [scheduler, database, quorum]
