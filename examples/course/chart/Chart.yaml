apiVersion: v2
name: shop
description: The shop of the course
version: 0.1.0
