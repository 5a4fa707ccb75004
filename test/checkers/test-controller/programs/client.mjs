// Takes the controller's place. It prints the response of each URL in $URLS, or its error code.
for (const url of process.env.URLS.split(' ')) {
  const text = await fetch(url).then(
    (response) => response.text(),
    (error) => error.cause.code,
  );
  console.log(text);
}
