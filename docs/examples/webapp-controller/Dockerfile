# Make the controller one file, and then an image of it:
#   npx esbuild controller.ts --bundle --platform=node --format=esm --outfile=controller.mjs
#   docker build --tag example.com/webapp-controller:1 .
FROM node:26-slim
COPY controller.mjs /controller.mjs
USER 1000
CMD ["node", "/controller.mjs"]
