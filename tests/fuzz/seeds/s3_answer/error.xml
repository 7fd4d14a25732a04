<Error><Code>AuthorizationHeaderMalformed</Code><Message>wrong&#10;region &#x9b;</Message><Region>eu-west-1</Region></Error>
